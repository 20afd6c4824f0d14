import aggregate from "@mqb/aggregate";
import amqp from "@mqb/amqp";
import aws from "@mqb/aws";
import clickhouse from "@mqb/clickhouse";
import compression from "@mqb/compression";
import type { Plugin } from "@mqb/core";
import debezium from "@mqb/debezium";
import dedup from "@mqb/dedup";
import dirSpool from "@mqb/dir-spool";
import download from "@mqb/download";
import encryption from "@mqb/encryption";
import expression from "@mqb/expression";
import file from "@mqb/file";
import grpc from "@mqb/grpc";
import http from "@mqb/http";
import httpBulk from "@mqb/http-bulk";
import ibmmq from "@mqb/ibmmq";
import kafka from "@mqb/kafka";
import lookup from "@mqb/lookup";
import mcp from "@mqb/mcp";
import mongodb from "@mqb/mongodb";
import mqtt from "@mqb/mqtt";
import mysql from "@mqb/mysql";
import nats from "@mqb/nats";
import objectStore from "@mqb/object-store";
import openai from "@mqb/openai";
import otel from "@mqb/otel";
import postgres from "@mqb/postgres";
import redis from "@mqb/redis";
import retry from "@mqb/retry";
import schedule from "@mqb/schedule";
import schemaRegistry from "@mqb/schema-registry";
import sled from "@mqb/sled";
import sqlite from "@mqb/sqlite";
import standard from "@mqb/standard";
import transform from "@mqb/transform";
import verify from "@mqb/verify";
import websocket from "@mqb/websocket";
import window from "@mqb/window";
import zeromq from "@mqb/zeromq";

/** Every plugin of the repository. */
export const plugins: readonly Plugin[] = [
  aggregate,
  amqp,
  aws,
  clickhouse,
  compression,
  debezium,
  dedup,
  dirSpool,
  download,
  encryption,
  expression,
  file,
  grpc,
  http,
  httpBulk,
  ibmmq,
  kafka,
  lookup,
  mcp,
  mongodb,
  mqtt,
  mysql,
  nats,
  objectStore,
  openai,
  otel,
  retry,
  schedule,
  postgres,
  redis,
  schemaRegistry,
  sled,
  sqlite,
  standard,
  transform,
  verify,
  websocket,
  window,
  zeromq,
];
