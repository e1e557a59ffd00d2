name: Nightly

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # The steps of `scripts/test` that take too long for each commit.
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        step:
          - long-stores
          - long-variants
          - long-options
          - long-checks
          - long-book
          - long-files
          - long-advice
          - long-answers
          - long-searches
          - long-frames
          - long-visits
          - tasks
          - layout
          - peers
          - libraries
          - hydro
          - node
          - firefox
          - webkit
          - docusaurus
          - deny
          - doc
          - readme
          - publish
          - fresh
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/cache
        with:
          key: ${{ matrix.step }}
      - run: scripts/test ${{ matrix.step }}
