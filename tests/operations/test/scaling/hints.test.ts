import amqp from "@mqb/amqp";
import aws from "@mqb/aws";
import clickhouse from "@mqb/clickhouse";
import { createBridge, createRegistry } from "@mqb/core";
import dirSpool from "@mqb/dir-spool";
import file from "@mqb/file";
import grpc from "@mqb/grpc";
import http from "@mqb/http";
import httpBulk from "@mqb/http-bulk";
import ibmmq from "@mqb/ibmmq";
import kafka from "@mqb/kafka";
import mongodb from "@mqb/mongodb";
import mqtt from "@mqb/mqtt";
import mysql from "@mqb/mysql";
import nats from "@mqb/nats";
import objectStore from "@mqb/object-store";
import postgres from "@mqb/postgres";
import redis from "@mqb/redis";
import standard from "@mqb/standard";
import websocket from "@mqb/websocket";
import zeromq from "@mqb/zeromq";
import { expect, it } from "vitest";

const brokers = [amqp, aws, ibmmq, kafka, mqtt, nats, redis, zeromq];
const storage = [clickhouse, dirSpool, file, mongodb, mysql, objectStore, postgres];
const registry = createRegistry([standard, grpc, http, httpBulk, websocket, ...brokers, ...storage]);

const stored = { cursor_id: "c", checkpoint_store: "file:///positions.json" };
const table = { url: "postgres://u@h/db", table: "t" };
const collection = { url: "mongodb://h", database: "d", collection: "c" };
const manager = { url: "h(1414)", queue_manager: "QM", channel: "C" };
const read = { path: "/items?after={cursor}", items: "/items", cursor: { response: "/next" } };

type Scaling = "shared" | "standby" | "independent";

/** The endpoint, its options and their scaling, and then additional options that change the scaling. */
const SOURCES: [string, object, Scaling, ...([object, Scaling] | [])][] = [
  ["amqp", { url: "amqp://h", queue: "q" }, "shared", { subscribe_mode: true }, "independent"],
  ["aws", { queue_url: "https://sqs.eu-west-1.amazonaws.com/1/q" }, "shared"],
  ["clickhouse", { url: "http://h", table: "t", cursor_column: "id" }, "independent", stored, "standby"],
  ["dir_spool", { path: "spool" }, "independent"],
  ["file", { path: "in" }, "independent"],
  ["grpc", { url: "http://127.0.0.1:50051" }, "independent", { server_mode: true }, "shared"],
  ["http", { url: "127.0.0.1:8080" }, "shared"],
  ["http_bulk", { url: "http://h", read }, "independent", { read: { ...read, ...stored } }, "standby"],
  ["ibmmq", { ...manager, queue: "Q" }, "shared"],
  ["ibmmq", { ...manager, topic: "t" }, "independent"],
  ["kafka", { url: "h:9092", topic: "t" }, "independent", { group_id: "g" }, "shared"],
  ["mongodb", { ...collection, consume: "consumer" }, "shared"],
  ["mongodb", { ...collection, consume: "capture_new" }, "independent", { cursor_id: "c" }, "standby"],
  ["mqtt", { url: "mqtt://h", topic: "t" }, "independent", { topic: "$share/g/t", keep_subscription: true }, "shared"],
  ["mysql_cdc", { url: "mysql://h/db", ...stored }, "standby", { consume: "snapshot" }, "independent"],
  ["nats", { url: "nats://h", stream: "s", subject: "t" }, "shared", { subscriber_mode: true }, "independent"],
  ["object_store", { url: "s3://bucket/prefix" }, "independent", stored, "standby"],
  ["postgres_cdc", { url: table.url, publication: "p" }, "standby", { temporary_slot: true }, "independent"],
  ["postgres_cdc", { url: table.url, publication: "p", consume: "capture_all" }, "independent", stored, "standby"],
  ["redis_streams", { url: "redis://h", stream: "s" }, "shared", { subscriber_mode: true }, "independent"],
  ["sqlx", table, "independent", { delete_after_read: true }, "shared"],
  ["sqlx", { ...table, cursor_column: "id" }, "independent", { cursor_id: "c" }, "standby"],
  ["sqlx", { ...table, publication: "p" }, "standby"],
  ["websocket", { url: "127.0.0.1:8080" }, "shared", { url: "wss://h/feed", connect: true }, "independent"],
  ["zeromq", { url: "tcp://h:5555" }, "shared", { socket_type: "sub" }, "independent"],
];

it.each(SOURCES)("declares the scaling of %s %j", (...[type, options, expected, change, expectedAfterChange]) => {
  const scalingOf = (config: object): unknown => {
    const { plan, problems } = createBridge({ registry }).check("r", { input: { [type]: config } });
    return plan ? (plan.input.hints.scaling ?? "independent") : problems.map(({ message }) => message).join();
  };
  expect(scalingOf(options)).toBe(expected);
  if (change) expect(scalingOf({ ...options, ...change })).toBe(expectedAfterChange);
});
