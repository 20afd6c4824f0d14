packages:
  - packages/*
  - plugins/*
  - apps/*
  - templates/*
  - examples
  - scripts
  - tests/*
catalogMode: strict
managePackageManagerVersions: false
strictDepBuilds: true
packageExtensions:
  # It parses with the JavaScript compiler API, which TypeScript 7 no longer has.
  dependency-cruiser:
    dependencies:
      typescript: 6.0.3
overrides:
  # An optional peer that pnpm would otherwise install. Its install script downloads the IBM MQ client.
  "@mqb/ibmmq>ibmmq": "-"
  # @mqb/standard bundles msgpackr without this addon, so the tests must not have it either.
  msgpackr>msgpackr-extract: "-"
allowBuilds:
  esbuild: true
  protobufjs: false
  zeromq: false
  "@photostructure/sqlite": false
  "@nestjs/core": false
  "@parcel/watcher": false
  "@swc/core": false
  unrs-resolver: false
catalogs:
  # TypeDoc needs the compiler's JavaScript API.
  docs:
    typescript: 6.0.3
  # The compiler of a new NestJS project. ts-jest needs its JavaScript API.
  nest:
    typescript: 6.0.3
# Biome, in package.json, stays at 2.6.8 until the sources are reformatted: 2.6.13 lays out unions and `for` headers differently.
# Versions are exact, except for libraries that applications commonly have too. A range lets npm share one copy of those.
catalog:
  "@aws-sdk/client-s3": 3.1203.0
  "@aws-sdk/credential-provider-node": 3.973.8
  "@aws-sdk/client-sns": 3.1197.0
  "@aws-sdk/client-sqs": 3.1197.0
  "@azure/identity": 4.14.1
  "@azure/storage-blob": 12.35.0
  "@bufbuild/protobuf": 2.17.0
  "@clickhouse/client": 1.26.0
  "@cloudamqp/amqp-client": 4.1.2
  "@fastify/otel": 1.0.3
  "@google-cloud/storage": 8.4.0 # 9.1 demands default credentials even for an emulator
  "@gorules/zen-engine": 0.54.0
  "@grpc/grpc-js": 1.14.7
  "@hono/node-server": 2.2.0
  "@microsoft/api-extractor": 7.61.3
  "@nestjs/common": 11.2.14 # the tests cover a CommonJS project, and this is the last major that is CommonJS
  "@nestjs/core": 11.2.14
  "@noble/ciphers": 2.5.0
  "@opentelemetry/api": ~1.10.0 # the SDK accepts only this minor
  "@opentelemetry/context-async-hooks": 3.2.0
  "@opentelemetry/core": 3.2.0
  "@opentelemetry/exporter-trace-otlp-proto": 0.303.0
  "@opentelemetry/resources": 3.2.0
  "@opentelemetry/sdk-trace": 3.2.0
  "@modelcontextprotocol/sdk": 1.32.3
  "@photostructure/sqlite": 2.6.0 # a second SQLite library, for the tests of file locks
  "@swc/core": 1.16.32
  "@swc/jest": 0.2.39
  "@tanstack/react-query": 5.109.2
  "@types/aws4": 1.11.6
  "@types/pg": 8.23.1
  "@types/proper-lockfile": 4.1.4
  "@types/pg-copy-streams": 1.2.5
  "@types/picomatch": 4.0.3
  "@types/react": 19.3.5
  "@types/react-dom": 19.3.0
  "@types/ws": 8.18.2
  ajv: 8.21.0
  ajv-formats: 3.0.1
  amqplib: 2.4.6
  assemblyscript: 0.28.21
  autocannon: 9.0.0
  http-proxy-agent: 9.1.1
  https-proxy-agent: 9.1.2
  aws4: 1.13.2
  axe-core: 4.14.2
  eventsource-parser: 4.1.5
  fastify: 5.12.10
  fs-native-extensions: 1.6.0
  github-slugger: 2.0.0
  fzstd: 0.1.1
  commander: 15.1.0
  croner: 11.2.3
  dotenv: 18.0.10
  es-module-lexer: 3.0.7
  esbuild: 0.28.2
  hono: 5.0.9
  hyparquet: 1.35.6
  hyparquet-compressors: 1.1.6
  hyparquet-writer: 0.17.0
  ioredis: 6.2.0
  jest: 30.5.2
  jiti: ^2.7.0
  kafkajs: 2.2.4
  kysely: 0.29.10
  lz4-napi: 2.10.0
  picomatch: 4.0.7
  pino: 10.4.0
  playwright-core: 1.66.1
  prom-client: ^15.1.3
  proper-lockfile: 4.1.2
  protobufjs: 8.8.1
  pg: 8.23.1
  pg-copy-streams: 7.0.0
  mongodb: 8.0.0
  mqtt: 5.18.1
  mqtt-packet: 10.0.0
  msgpackr: 2.1.6
  mysql2: 3.27.0
  nats: 2.29.3
  re2js: 2.14.0
  react: 19.3.1
  react-dom: 19.3.1
  reflect-metadata: 0.2.2
  rxjs: 7.8.2
  snappy: 7.4.4
  sodium-native: 5.3.0
  ts-jest: 29.4.16
  tsx: 4.23.18
  typedoc: 0.28.20
  typedoc-plugin-markdown: 4.14.2
  undici: ^8.14.1
  uplot: 1.6.32
  vite: 8.4.6
  vitepress: 1.6.4
  vue: 3.5.49
  vscode-languageserver-textdocument: 1.0.16
  winston: 3.19.0
  ws: 8.23.4
  xxhash-wasm: 1.1.0
  yaml: ^2.9.1
  yaml-language-server: 2.0.0
  zeromq: 6.8.0
  zod: ^4.7.4
