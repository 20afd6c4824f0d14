name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    name: ${{ matrix.job }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        job:
          - library-tests
          - plugin-tests
          - mirror-tests
          - sql-tests
          - system-tests
          - packages
          - release
          - image
          - fuzz
          - chaos
          - mirror-fuzz
          - document-fuzz
          - steps-fuzz
          - kafka-soak
          - nats-soak
    env:
      JOB: ${{ matrix.job }}
    defaults:
      run:
        # Naming the shell turns on `pipefail`, without which `tee` would hide a failure.
        shell: bash
    steps:
      - uses: actions/checkout@v5
      # The image job needs the runner's Docker engine. The others need Debian, to install their servers.
      - if: matrix.job == 'image'
        uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - if: matrix.job == 'image'
        run: npm run test:nightly image 2>&1 | tee "$RUNNER_TEMP/$JOB.log"
      - if: matrix.job != 'image'
        run: docker compose --file tests/compose.yaml run --rm --env CI tests npm run test:nightly "$JOB" 2>&1 | tee "$RUNNER_TEMP/$JOB.log"
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.job }}
          path: ${{ runner.temp }}/${{ matrix.job }}.log

  coverage:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: pnpm/action-setup@v4
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: pnpm install --frozen-lockfile && pnpm build && pnpm test:coverage
      - uses: actions/upload-artifact@v4
        with:
          name: coverage
          path: coverage
