#!/usr/bin/env bash
# Runs the mdBook that `scripts/setup` has chosen. Under a plain `trunk serve`, the PATH may have none, or an older one.

# shellcheck source=scripts/lib/common.sh
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

have mdbook || die "mdbook is missing: scripts/setup installs it."
exec mdbook "$@"
