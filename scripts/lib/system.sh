# shellcheck shell=bash
# Packages that only the operating system's package manager installs: a C compiler, Node.js, a browser, and as a last
# resort Rust itself.

# Collected first and installed together, since every call of a package manager takes a while.
descriptions=()
packages=()

# need "a C compiler" gcc libc6-dev: adds packages to install. The first argument names them in messages, the others in
# Debian.
need() {
    descriptions+=("$1")
    shift
    packages+=("$@")
}

plan_packages() {
    [ ${#packages[@]} = 0 ] || plan "install the system packages ${packages[*]}, as root" install_what_is_needed
}

# --no-remove: if a package conflicts with an installed one, stops and doesn't remove that.
apt_options=(--no-install-recommends --no-remove --no-upgrade)

install_what_is_needed() {
    [ ${#packages[@]} -gt 0 ] || return 0
    have apt-get || die "please install $(joined "${descriptions[@]}")$(brew_hint), then run this again."
    ask_for_root "install ${packages[*]}"
    refresh_package_list
    refuse_upgrades
    quietly "install ${packages[*]}" as_root env DEBIAN_FRONTEND=noninteractive \
        apt-get install -y "${apt_options[@]}" "${packages[@]}"
    descriptions=()
    packages=()
}

# Despite --no-upgrade, apt upgrades a package if a new one requires that, as chromium-driver does with chromium.
refuse_upgrades() {
    local changes package
    # If this fails, so does the installation, which then reports why.
    changes=$(apt-get install --simulate "${apt_options[@]}" "${packages[@]}" 2>&1) || return 0
    for package in "${packages[@]}"; do
        [[ $changes != *"Inst $package ["* ]] ||
            die "apt would upgrade your $package; if you want that, run 'apt-get install ${packages[*]}' as root."
    done
}

refresh_package_list() {
    [ -z "${refreshed-}" ] || return 0
    quietly "refresh the list of packages" as_root apt-get update
    refreshed=yes
}

brew_hint() {
    [ "$(uname)" != Darwin ] || say " (xcode-select --install; brew install node; brew install --cask google-chrome chromedriver firefox)"
}

joined() {
    local list=$1 item
    shift
    for item; do list="$list, $item"; done
    say "$list"
}

# Lets sudo ask for its password here, where the question can be seen.
ask_for_root() {
    [ "$(id -u)" = 0 ] || { have sudo && sudo -v; } || die "only root can $1; please run this as root, or install sudo."
}

as_root() {
    if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi
}

need_c_compiler() {
    have cc || need "a C compiler" gcc libc6-dev
}

need_node() {
    { have node && have npm; } || need "Node.js with npm" nodejs npm
}

need_browser() {
    # On a Mac the browser is an application, which is not on PATH.
    if ! have chromedriver || { [ -z "$(browser)" ] && [ "$(uname)" != Darwin ]; }; then
        need "Chromium or Chrome" chromium
    fi
    have chromedriver || need "its chromedriver" chromium-driver
}

# The tests of layouts need one of the page's fonts. The fallback on Linux, DejaVu Sans, is much wider.
need_font() {
    [ "$(uname)" != Linux ] || [ -n "$(fc-list 'Liberation Sans' 2>/dev/null)" ] ||
        need "the font Liberation Sans" fontconfig fonts-liberation
}

need_firefox() {
    have firefox || have firefox-esr || [ -e /Applications/Firefox.app ] || need "Firefox" firefox-esr
}

need_webkit() {
    have WebKitWebDriver || need "WebKitGTK's WebDriver" webkit2gtk-driver
    { have xvfb-run && have dbus-run-session; } || need "Xvfb and D-Bus" xvfb xauth dbus-x11
}

# The browser that chromedriver starts: the first of these.
browser() {
    command -v google-chrome google-chrome-stable chromium chromium-browser 2>/dev/null | head -n 1 || true
}

check_browser() {
    local found driver
    [ -n "$(browser)" ] || return 0
    found=$(version_of "$(browser)")
    driver=$(version_of chromedriver)
    [ "${found%%.*}" = "${driver%%.*}" ] ||
        die "chromedriver ${driver:-(which does not start)} cannot drive $(browser) ${found:-(which does not start)}; please install the two in one version."
}
