# shellcheck shell=bash disable=SC2154
# Links into our cache folder, with which plain `trunk` and `wasm-pack` work outside the scripts. A link is ours if it
# points into that folder. No other file is ever replaced or removed.

# Trunk and wasm-pack look here for a tool if the PATH doesn't have it in the right version.
if [ "$(uname)" = Darwin ]; then trunk_cache=$caches/dev.trunkrs.trunk; else trunk_cache=$caches/trunk; fi
wasm_pack_cache=${WASM_PACK_CACHE:-$caches/.wasm-pack}

is_our_link() { [[ $(readlink "$1") == "$cache"/* ]]; }

# Prints the program that the user gets by typing this name, if any.
typed_program() { PATH=$KVS_ZOO_USER_PATH type -P "$1" || true; }

# Whether the user has a program of this name, in any version and anywhere on the PATH.
user_has() {
    local program
    while IFS= read -r program; do
        [[ $program == "$cache"/* ]] || is_our_link "$program" || return 0
    done < <(type -a -P "$1")
    return 1
}

# Links one of our programs onto the PATH for as long as the user has none of that name.
plan_path_link() {
    local link=$cargo_home/bin/$1
    if ! user_has "$1"; then
        plan_link "$cache/bin/$1" "$link"
    elif is_our_link "$link"; then
        plan "remove our link $link, since you now have your own $1" rm "$link"
    fi
}

# plan_link TARGET LINK: does nothing if the name is taken, even by a broken link.
plan_link() {
    is_taken "$2" || plan "add the link $2" add_link "$1" "$2"
}

is_taken() { [ -e "$1" ] || [ -L "$1" ]; }

add_link() {
    mkdir -p "$(dirname "$2")"
    # `scripts/serve` and `scripts/test` may have planned the same link at the same time.
    is_taken "$2" || ln -s "$1" "$2"
}

plan_link_removal() {
    local link
    for link in "$cargo_home"/bin/* "$trunk_cache"/*/{wasm-bindgen,bin/wasm-opt} "$wasm_pack_cache"/*; do
        if is_our_link "$link"; then plan "remove the link $link" rm "$link"; fi
    done
}

remind_of_path() {
    local name program
    for name in trunk wasm-pack cargo; do
        program=$(type -P "$name") || continue
        if [[ $program == "$cache"/* && ! $(typed_program "$name") -ef $program ]]; then
            say "setup: to type our $name by hand, put ${program%/*} first on your PATH."
        fi
    done
}
