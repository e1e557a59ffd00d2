# shellcheck shell=bash
# Collects what the setup has to do, so that it can print all of it before it changes anything.

planned_texts=()
planned_commands=()

# plan "install trunk into FOLDER" command…
plan() {
    planned_texts+=("$1")
    shift
    planned_commands+=("$(printf '%q ' "$@")")
}

is_plan_empty() { [ ${#planned_commands[@]} = 0 ]; }

run_plan() {
    local command
    say "setup: this will"
    printf '  - %s\n' "${planned_texts[@]}"
    for command in "${planned_commands[@]}"; do eval "$command"; done
}
