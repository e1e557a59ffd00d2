name: Cache
description: Restores the tools and the compiled dependencies of an earlier run

inputs:
  key:
    description: Tells the jobs of a matrix apart
    default: ""

runs:
  using: composite
  steps:
    - uses: actions/cache@v4
      with:
        path: ~/.cache/kvs-zoo
        key: >-
          tools-${{ github.job }}-${{ inputs.key }}-${{
          hashFiles('scripts/lib/*', 'scripts/tools/**', 'Cargo.lock', 'kvs-web/package-lock.json') }}
    - uses: Swatinem/rust-cache@v2
      with:
        key: ${{ inputs.key }}
