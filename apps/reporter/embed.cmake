# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Writes the source OUT, which has the bytes of the program IN.
file(SIZE "${IN}" size)
file(READ "${IN}" bytes HEX)
string(REGEX REPLACE "(..)" "\\\\x\\1" bytes "${bytes}")
file(WRITE "${OUT}" "#include \"apps/reporter/reporter_bytes.hpp\"
std::string_view coppice::reporter_bytes() { return {\"${bytes}\", ${size}}; }
")
