# shellcheck shell=bash
# Runs the steps of `scripts/test`, and takes their times. The step `no-std` is the function `step_no_std`.

# The current step, and the second at which it began.
step=
began=
# The steps that have begun.
begun=" "

run_steps() {
    local name
    # Browsers leave their profiles behind in the temporary folder.
    TMPDIR=$(mktemp -d)
    export TMPDIR
    trap finish EXIT
    trap 'exit 130' INT TERM
    for name; do begin "$name"; done
    for name; do await "$name"; done
}

has_begun() { [[ $begun == *" $1 "* ]]; }

begin() {
    ! has_begun "$1" || return 0
    step=$1 began=$SECONDS begun="$begun$1 "
    "step_${step//-/_}"
    [ -e "$TMPDIR/$step.pid" ] || note_time
}

# Waits for the end of a step that went on in the background, and prints its output.
await() {
    local status=0
    [ -e "$TMPDIR/$1.pid" ] || return 0
    step=$1
    say "=== $step: its output from the background"
    wait "$(cat "$TMPDIR/$step.pid")" || status=$?
    rm "$TMPDIR/$step.pid"
    cat "$TMPDIR/$step.log"
    return $status
}

# Completes another step, with which the current one begins.
require() {
    local current=$step
    begin "$1"
    await "$1"
    step=$current began=$SECONDS
}

run() {
    say "=== $step: $*"
    "$@"
}

# Runs the last command of a step beside the later steps.
in_background() {
    say "=== $step: $* (in the background)"
    # In a process group of its own, which `finish` can end as a whole.
    set -m
    { "$@" && note_time ", beside later steps"; } >"$TMPDIR/$step.log" 2>&1 </dev/null &
    set +m
    say $! >"$TMPDIR/$step.pid"
}

# await_line TEXT [LOG]: waits until the newest process in the background has printed a text, or has ended.
await_line() {
    until grep -q -s "$1" "${2-$TMPDIR/$step.log}" || ! kill -0 $! 2>/dev/null; do sleep 0.2; done
}

note_time() { printf '%-12s %s%s\n' "$step" "$(minutes $((SECONDS - began)))" "${1-}" >>"$TMPDIR/times"; }

minutes() { printf '%2d min %2d s' $(($1 / 60)) $(($1 % 60)); }

finish() {
    local status=$? group
    for group in $(jobs -p); do kill -- "-$group" 2>/dev/null || true; done
    [ ! -e "$TMPDIR/times" ] || sed 's/^/passed: /' "$TMPDIR/times"
    rm -rf "$TMPDIR"
    [ $status = 0 ] || die "FAILED at the step '$step'; to repeat it alone: scripts/test $step"
    say "scripts/test: passed in $(minutes $SECONDS)"
}
