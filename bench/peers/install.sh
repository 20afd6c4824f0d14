#!/bin/sh
# Installs the tools that mqb is compared with outside the repository. Requires Python's venv module (Debian: python3-venv).
set -eu
cache=${MQB_BENCH_CACHE:-$HOME/.cache/mqb-bench}
mkdir -p "$cache"
[ -x "$cache/peers/bin/python" ] || python3 -m venv "$cache/peers"
"$cache/peers/bin/pip" install --quiet --disable-pip-version-check mq-bridge==1.2.0 duckdb==2.0.1 pyzmq==27.3.0
# NestJS 11 uses the same NATS client as mqb.
npm install --prefix "$cache/node-peers" --loglevel=error --ignore-scripts --no-audit --no-fund --save-exact \
  @nestjs/common@11.2.14 @nestjs/core@11.2.14 @nestjs/microservices@11.2.12 nats@2.29.3 reflect-metadata@0.2.2 rxjs@7.8.2
echo "peers are in $cache"
