name: Release
on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  # The tests run third-party programs, so they get no permission to publish.
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        part: [gate, commands, exporter, kubernetes, race, rules]
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
          fetch-depth: 0 # the upgrade tests read earlier charts from the git history
      - uses: actions/setup-go@4a3601121dd01d1626a1e23e37211e3254c1c06c # v6.4.0
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
        with:
          node-version: "26"
          package-manager-cache: false
      - run: make check-tag
        env:
          TAG: ${{ github.ref_name }}
      # The host and node tests need root.
      - run: tools/as-root.sh .ci/run ${{ matrix.part }}

  install:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
          fetch-depth: 0 # the go install test uses this clone as the module's origin
      - uses: actions/setup-go@4a3601121dd01d1626a1e23e37211e3254c1c06c # v6.4.0
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - run: make reproducible
      - run: make docker-test
      # This comes last, because it leaves root-owned files in Go's caches.
      - run: make deps test-release
        env:
          SUDO: sudo

  publish:
    needs: [test, install]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: write # to create the release
      packages: write # to push the image and the chart
      id-token: write # to sign the attestations
      attestations: write # to store them
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: actions/setup-go@4a3601121dd01d1626a1e23e37211e3254c1c06c # v6.4.0
        with:
          go-version: "1.27"
          check-latest: true
          cache: false # a release is built entirely from source
      - run: make release
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-checksums: .release/sha256sums.txt
      - id: image
        run: make publish-image
        env:
          GH_TOKEN: ${{ github.token }}
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ steps.image.outputs.name }}
          subject-digest: ${{ steps.image.outputs.digest }}
          push-to-registry: true
          create-storage-record: false # the record needs another permission, and verification does not use it
      # The GitHub release is created last, so that everything it refers to already exists.
      - run: make publish-chart publish-files
        env:
          GH_TOKEN: ${{ github.token }}
