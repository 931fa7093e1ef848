# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
#
# Runs the stages of scripts/test and .ci/run. After a stage has failed, the others
# still run. A long log may be cut, so the output ends with a summary: the output
# of what has failed, the skipped tests, a few lines for each failed test, the
# failed stages, and CTest's counts.

current=
declare -A idlers=()

say() { printf '\n== %s (%s)\n' "$1" "$(date +%T)"; }

# Creates the folder $report, with a file for each part of the summary. A script
# that is a stage of another adds to the report of that one.
begin_stages() {
  report=${COPPICE_REPORT:-}
  unset COPPICE_REPORT
  has_failed=false
  owns_report=false
  if [[ -z $report ]]; then
    owns_report=true
    report=$(mktemp -d -t coppice-report-XXXXXX)
    touch "$report"/{output,skipped,causes,result,counts}
  fi
  mkdir -p build
  trap end_stages EXIT
  # A command may handle Ctrl-C and merely fail; the next stage must not start.
  trap 'exit 130' INT
}

record_failure() {
  has_failed=true
  echo "FAILED: $1" >>"$report/result"
}

# stage NAME COMMAND...: runs the command without `set -e`. Does not fail itself,
# but sets `passed`.
stage() {
  current=$1
  shift
  say "$current"
  passed=true
  "$@" </dev/null 2>&1 | tee "$report/stage" || passed=false
  if ! $passed; then
    record_failure "$current"
    { printf '\n-- %s\n' "$current"; tail -n 60 "$report/stage"; } >>"$report/output"
  fi
  current=
}

# nested_stages SCRIPT...: runs a script that also uses this file.
nested_stages() {
  COPPICE_REPORT=$report "$@" || record_failure "$*"
}

# start_idle NAME COMMAND...: starts a stage on the processor time that the others
# leave. Where Linux shares processors by session, the session has to give way too.
start_idle() {
  # shellcheck disable=SC2016
  setsid bash -c '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec chrt --idle 0 "$@"' idle "${@:2}" \
    </dev/null >"$report/idle $1" 2>&1 &
  idlers[$1]=$!
}

# finish_idle NAME: waits for that stage, and reports it as `stage` does.
finish_idle() {
  local status=0
  current=$1
  wait "${idlers[$1]}" || status=$?
  unset "idlers[$1]"
  stage "$1" replay "$report/idle $1" "$status"
}

replay() {
  cat "$1"
  return "$2"
}

install_test_tools() {
  stage "install packages" scripts/install/dependencies --browser
  stage "install browser modules" scripts/browser-modules
  stage "install Prometheus" scripts/install/prometheus
}

print_summary() {
  [[ ! -s $report/output ]] || { say "output of the failures"; cat "$report/output"; }
  [[ ! -s $report/skipped ]] || { say "skipped, in whole or in part"; cat "$report/skipped"; }
  [[ ! -s $report/causes ]] || { say "the failed tests in short"; cat "$report/causes"; }
  [[ ! -s $report/result && ! -s $report/counts ]] || say "result after $((SECONDS / 60)) min $((SECONDS % 60)) s"
  cat "$report/result" "$report/counts"
}

# Runs at any exit, and makes it a failure if a stage has failed.
end_stages() {
  local status=$? pid
  for pid in "${idlers[@]}"; do
    kill -- "-$pid" 2>/dev/null || true
  done
  [[ -z $current ]] || echo "INTERRUPTED: $current" >>"$report/result"
  if $owns_report; then
    print_summary
    rm -r "$report"
  fi
  [[ $status -ne 0 ]] || ! $has_failed || exit 1
}
