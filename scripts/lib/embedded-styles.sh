#!/usr/bin/env bash
# Prints the styles of a store in a chapter. They are those of the page, and after them what a chapter needs. One rem is
# 16 pixels there:
# the host page's own may be any length. Without comments and indentation, because every chapter fetches them.
cd "$(dirname "${BASH_SOURCE[0]}")/../../kvs-web/styles" || exit
cat ../../kvs-draw/styles/{picture,figures}.css base.css stage.css panels.css lessons.css compare.css embed.css code.css | sed -E 's/(-?[0-9.]+)rem/calc(\1 * 16px)/g' |
    perl -0pe 's{/\*.*?\*/\s*}{}gs; s/\n\s+/\n/g'
