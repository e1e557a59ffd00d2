# shellcheck shell=bash
# Packages that only the operating system's package manager installs. Each `need_…` prints the names, in Debian, of
# those that are missing.

# install_packages PACKAGE…
install_packages() {
    [ $# != 0 ] || return 0
    have apt-get || die "please install what Debian calls $*, and run this again: see book/src/reference/install.md."
    [ "$(id -u)" = 0 ] || have sudo || die "only root can install $*; please run this as root, or install sudo."
    # --no-remove: if a package conflicts with an installed one, stops and doesn't remove that.
    local install=(apt-get install --no-install-recommends --no-remove --no-upgrade "$@") changes package

    say "setup: installing the system packages $*, as root"
    download_as_root apt-get update -qq
    # Despite --no-upgrade, apt upgrades a package if a new one requires that, as chromium-driver does with chromium.
    changes=$("${install[@]}" --simulate)
    for package; do
        [[ $changes != *"Inst $package ["* ]] ||
            die "apt would upgrade your $package; if you want that, run 'apt-get install $*' as root."
    done
    # Only the download has a time limit: an installation must not be stopped halfway.
    download_as_root "${install[@]}" -qq --download-only
    as_root env DEBIAN_FRONTEND=noninteractive "${install[@]}" -qq >/dev/null
}

# Has the time limit of scripts/tools/src/command.rs. apt's own timeout starts again for each file and each retry.
download_as_root() {
    local seconds=${KVS_ZOO_DOWNLOAD_SECONDS:-300} status=0 timed_out=124
    as_root timeout --foreground "$seconds" "$@" || status=$?
    [ $status != $timed_out ] ||
        die "$1 hasn't finished in $seconds s;" \
            "check your network and proxy, or allow more with KVS_ZOO_DOWNLOAD_SECONDS."
    return $status
}

as_root() {
    if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi
}

need_linker() { have cc || say gcc libc6-dev; }

need_node() { { have node && have npm; } || say nodejs npm; }

need_browser() {
    have chromedriver || say chromium chromium-driver
    # On a Mac the browser is an application, which is not on PATH.
    [ -n "$(browser)" ] || [ "$(uname)" = Darwin ] || say chromium
}

# The tests of layouts need one of the page's fonts. The fallback on Linux, DejaVu Sans, is much wider.
need_font() {
    [ "$(uname)" != Linux ] || [ -n "$(fc-list 'Liberation Sans' 2>/dev/null)" ] || say fontconfig fonts-liberation
}

need_firefox() { have firefox || have firefox-esr || [ -e /Applications/Firefox.app ] || say firefox-esr; }

need_webkit() {
    have WebKitWebDriver || say webkit2gtk-driver
    { have xvfb-run && have dbus-run-session; } || say xvfb xauth dbus-x11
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
        die "chromedriver ${driver:-(which does not start)} cannot drive $(browser) ${found:-(which does not start)};" \
            "please install the two in one version."
}
