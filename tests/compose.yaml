# The test servers for contributors who are not on Debian:
#
#   docker compose -f tests/compose.yaml run --rm tests npm run test:integration kafka postgres
#
# The servers run in the same container as the tests, which kill, pause and restart them through scripts/services.
name: mqb-tests

services:
  tests:
    build: .
    platform: linux/amd64 # conda-forge has few of the servers for Arm
    init: true
    shm_size: 1gb
    command: [npm, run, "test:integration"]
    volumes:
      - ..:/checkout:ro
      - workspace:/workspace
      - downloads:/root/.cache
      - conda:/var/tmp

volumes:
  workspace:
  downloads:
  conda:
