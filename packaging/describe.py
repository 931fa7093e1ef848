#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Makes the man page, and completions for bash, zsh and fish, of what `coppice --help` says.

describe.py PROGRAM FOLDER
"""

import pathlib
import re
import subprocess
import sys

COMMAND = re.compile(r"^  ([a-z][a-z-]*) +(\S.*)$")
OPTION = re.compile(r"^  (?:-(\w) \[ )?--([\w.-]+)(?: \])?(?: (\[?\S+))?(?: +(\S.*))?$")
# Of these the next word is the name of a node.
WITH_NODE = ["drain", "release", "regenerate", "regenerations", "forget", "tree", "top"]
# Of these it is a task.
WITH_TASK = ["cancel", "pause", "resume", "change", "retry", "task", "watch", "explain", "logs", "files", "get", "exec",
             "signal", "forward"]
# The subcommands that the usage line of a command does not show.
MORE_VERBS = {"service": "show restart rollback stop start move kill remove",
              "tls": "create invite join list revoke ca replace finish", "slurm": "link"}


class Command:
    def __init__(self, name, brief, text):
        self.name, self.brief, self.text = name, brief, text
        self.options = []
        usage = re.search(rf"^Usage: coppice {name} (.*)", text, re.MULTILINE)
        choices = re.sub(r"\[[^]]*\]", "", usage[1] if usage else "").split("|")
        self.verbs = list(dict.fromkeys([*(x[1] for y in choices if (x := re.match(r" *([a-z]+)\b", y))),
                                         *MORE_VERBS.get(name, "").split()]))
        for line in text.splitlines():
            if found := OPTION.match(line):
                letter, word, value, about = found.groups()
                self.options.append((letter, word, bool(value), about or ""))
            elif self.options and re.match(r"^ {12,}\S", line) and not self.options[-1][3].endswith("."):
                *rest, about = self.options[-1]
                self.options[-1] = (*rest, " ".join(f"{about} {line}".split()))


def read(program):
    """Returns the first lines, and all commands."""
    def ask(*words):
        option = "--help-all" if words == ("run",) else "--help"
        return subprocess.run([program, *words, option], check=True, capture_output=True, text=True).stdout
    overview = ask()
    found = [COMMAND.match(line) for line in overview.splitlines()]
    return overview, [Command(x[1], x[2], ask(x[1])) for x in found if x]


# -- the man page -----------------------------------------------------------------


def escape(text):
    text = text.replace("\\", "\\e").replace("-", "\\-")
    return "\n".join("\\&" + line if line[:1] in (".", "'") else line for line in text.splitlines())


def man_page(version, overview, commands):
    parts = [f'.TH COPPICE 1 "" "{version}" "User Commands"', ".SH NAME",
             "coppice \\- a cluster runtime for long\\-running work", ".SH SYNOPSIS", ".B coppice",
             "COMMAND [options]", ".SH DESCRIPTION", ".nf", escape(overview), ".fi", ".SH COMMANDS"]
    for x in commands:
        parts += [f".SS coppice {escape(x.name)}", ".nf", escape(x.text), ".fi"]
    parts += [".SH FILES", ".TP", ".I /etc/coppice/node.conf", "The configuration of the node that the service starts.",
              ".TP", ".I /var/lib/coppice", "Its data."]
    return "\n".join(parts) + "\n"


# -- completions ------------------------------------------------------------------

NODES = "coppice nodes --stale --json --patience=500ms 2>/dev/null | sed -n 's/.*\"name\":\"\\([^\"]*\\)\".*/\\1/p'"
# The ids of the user's latest tasks, and those of their names that mean nothing to a shell: bash expands the words.
TASKS = ("coppice tasks --mine --newest --limit=100 --json --patience=500ms 2>/dev/null"
         " | grep -Eo '[{,]\"(id|name)\":\"[[:alnum:]_./-]+\"' | cut -d'\"' -f4 | sort -u")


def bash(commands):
    cases = "\n".join(f'    {x.name}) options="{" ".join("--" + word for _, word, _, _ in x.options)}"'
                      f' verbs="{" ".join(x.verbs)}" ;;' for x in commands)
    return f"""# Completes the words of coppice in bash.
_coppice() {{
  local word=${{COMP_WORDS[COMP_CWORD]}} options= verbs=
  if [[ $COMP_CWORD -eq 1 ]]; then
    COMPREPLY=($(compgen -W "{" ".join(x.name for x in commands)}" -- "$word"))
    return
  fi
  case ${{COMP_WORDS[1]}} in
{cases}
  esac
  if [[ $word == -* ]]; then
    COMPREPLY=($(compgen -W "$options" -- "$word"))
    return
  fi
  if [[ $COMP_CWORD -eq 2 && $verbs ]]; then
    COMPREPLY=($(compgen -W "$verbs" -- "$word"))
    return
  fi
  case ${{COMP_WORDS[1]}} in
    {"|".join(WITH_TASK)})
      COMPREPLY=($(compgen -W "$({TASKS})" -- "$word"))
      [[ $COMP_CWORD -eq 2 ]] || COMPREPLY+=($(compgen -f -- "$word")) ;;
    {"|".join(WITH_NODE)}) COMPREPLY=($(compgen -W "$({NODES})" -- "$word")) ;;
    *) COMPREPLY=($(compgen -f -- "$word")) ;;
  esac
}}
complete -o filenames -F _coppice coppice
"""


def quoted(text):
    """For a word between single quotes."""
    return text.replace("'", "'\\''")


def zsh(commands):
    def about(text):
        return quoted(re.sub(r"([\\\[\]:])", r"\\\1", text))
    names = "\n".join(f"    '{x.name}:{about(x.brief)}'" for x in commands)
    cases = []
    for x in commands:
        lines = [f"'--{word}{'=' if value else ''}[{about(text)}]{':value:_files' if value else ''}'"
                 for _, word, value, text in x.options]
        lines += [f"'1:action:({' '.join(x.verbs)})'"] * bool(x.verbs)
        lines += ["'1:task:_coppice_tasks'"] * (x.name in WITH_TASK)
        rest = "'*:node:_coppice_nodes'" if x.name in WITH_NODE else "'*:file:_files'"
        cases.append(f"    {x.name}) _arguments {' '.join([*lines, rest])} ;;")
    return f"""#compdef coppice
# Completes the words of coppice in zsh.
_coppice_nodes() {{
  compadd -- ${{(f)"$({NODES})"}}
}}
_coppice_tasks() {{
  compadd -- ${{(f)"$({TASKS})"}}
}}
_coppice() {{
  local -a commands=(
{names}
  )
  if (( CURRENT == 2 )); then
    _describe command commands
    return
  fi
  local name=$words[2]
  shift words
  (( CURRENT-- ))
  case $name in
{chr(10).join(cases)}
  esac
}}
_coppice "$@"
"""


def fish(commands):
    lines = ["# Completes the words of coppice in fish.", f"function __coppice_tasks; {TASKS}; end"]
    for x in commands:
        lines.append(f"complete -c coppice -n __fish_use_subcommand -f -a {x.name} -d '{quoted(x.brief)}'")
        used = f"-n '__fish_seen_subcommand_from {x.name}'"
        for letter, word, value, text in x.options:
            short = f" -s {letter}" if letter else ""
            lines.append(f"complete -c coppice {used}{short} -l {word}{' -r' if value else ''} -d '{quoted(text)}'")
        if x.verbs:
            verbs = " ".join(x.verbs)
            unused = f"-n 'not __fish_seen_subcommand_from {verbs}'"
            lines.append(f"complete -c coppice {used} {unused} -f -a '{verbs}'")
        if x.name in WITH_TASK:
            lines.append(f"complete -c coppice {used} -a '(__coppice_tasks)'")
        if x.name in WITH_NODE:
            lines.append(f"complete -c coppice {used} -f -a \"({NODES.replace(chr(34), chr(92) + chr(34))})\"")
    return "\n".join(lines) + "\n"


def main(program, folder):
    version = subprocess.run([program, "--version"], check=True, capture_output=True, text=True).stdout.strip()
    overview, commands = read(program)
    if len(commands) < 10 or not all(x.options for x in commands if x.name not in ("restore", "check", "slurm")):
        sys.exit("describe.py does not understand the help texts any more")
    out = pathlib.Path(folder)
    out.mkdir(parents=True, exist_ok=True)
    (out / "coppice.1").write_text(man_page(version, overview, commands))
    (out / "coppice.bash").write_text(bash(commands))
    (out / "_coppice").write_text(zsh(commands))
    (out / "coppice.fish").write_text(fish(commands))


main(*sys.argv[1:])
