/** The names under which the log and `mqb explain` show an endpoint. */
import amqp from "@mqb/amqp";
import aws from "@mqb/aws";
import clickhouse from "@mqb/clickhouse";
import { expandRoute } from "@mqb/config/uri";
import { checkRoute, createRegistry } from "@mqb/core";
import file from "@mqb/file";
import http from "@mqb/http";
import httpBulk from "@mqb/http-bulk";
import kafka from "@mqb/kafka";
import mongodb from "@mqb/mongodb";
import mqtt from "@mqb/mqtt";
import mysql from "@mqb/mysql";
import nats from "@mqb/nats";
import objectStore from "@mqb/object-store";
import postgres from "@mqb/postgres";
import redis from "@mqb/redis";
import sqlite from "@mqb/sqlite";
import standard from "@mqb/standard";
import { expect, it } from "vitest";

const brokers = [amqp, aws, kafka, mqtt, nats, redis];
const databases = [clickhouse, mongodb, mysql, postgres, sqlite];
const registry = createRegistry([standard, file, http, httpBulk, objectStore, ...brokers, ...databases]);

function planOf(config: unknown) {
  const { plan, problems } = checkRoute(registry, "r", config);
  if (!plan) throw new Error(problems.map(({ message }) => message).join("\n"));
  return plan;
}

function shortPlan(from: unknown, to: unknown) {
  const { config, error } = expandRoute("r", { from, to }, registry);
  if (error) throw error;
  return planOf(config);
}

it.each([
  ["out.csv", "file", "out.csv"],
  ["-", "file", "stdout"],
  ["sqlite://shop.db?table=orders", "sqlite", "sqlite://shop.db orders"],
  ["postgres://app:hunter2@db/shop?table=orders&sslmode=require", "postgres", "postgres://db/shop orders"],
  ["postgres://app@db/shop_47070895d8894936?table=t", "postgres", "postgres://db/shop_47070895d8894936 t"],
  ["mariadb://app:hunter2@db:3307/shop?table=orders", "mariadb", "mariadb://db:3307/shop orders"],
  ["clickhouse://db:8123/shop?table=orders", "clickhouse", "clickhouse://db:8123/shop orders"],
  ["mongodb://app:hunter2@db/shop?collection=orders", "mongodb", "mongodb://db/shop orders"],
  ["kafka://a:9092,b:9092/orders", "kafka", "kafka://a:9092,b:9092/orders"],
  ["amqp://app:hunter2@broker/?queue=orders", "amqp", "amqp://broker orders"],
  ["amqp://broker/?exchange=events", "amqp", "amqp://broker events"],
  [["a.csv", "b.csv"], "fanout", "fanout(a.csv, b.csv)"],
  ["nats://broker/orders.new", "nats", "nats://broker/orders.new"],
  ["mqtt://broker/plant/1", "mqtt", "mqtt://broker/plant/1"],
  ["redis://:hunter2@cache?key=user:${payload:id}", "redis", "redis://cache:6379 user:${payload:id}"],
  ["sqs://orders", "sqs", "sqs://orders"],
  ["s3://lake/orders/?format=jsonl", "s3", "s3://lake/orders"],
  ["https://api.example/users?token=hunter2", "https", "https://api.example/users"],
  ["https://chat.example/hooks/x7Kq9mZp2Lw8Rt4v", "https", "https://chat.example/hooks/***"],
  ["meilisearch://search/orders", "meilisearch", "meilisearch://search/orders"],
  ["elasticsearch://search/orders", "elasticsearch", "elasticsearch://search/orders"],
  ["null:", "null", "null"],
])("names the target %s", (to, scheme, label) => {
  expect(shortPlan("in.jsonl", to).output).toMatchObject({ scheme, label });
});

it.each([
  ["-", "file", "stdin"],
  ["http://0.0.0.0:8080/hooks", "http", "http://0.0.0.0:8080/hooks"],
  ["postgres-cdc://app:hunter2@db/shop?publication=p", "postgres-cdc", "postgres-cdc://db/shop"],
  ["redis://cache?stream=orders", "redis", "redis://cache:6379 orders"],
])("names the source %s", (from, scheme, label) => {
  expect(shortPlan(from, "out.jsonl").input).toMatchObject({ scheme, label });
});

it("names the scheme in a warning", () => {
  const { config } = expandRoute("r", { from: "in.jsonl", to: "postgres://app:hunter2@db/shop?table=t" }, registry);
  const messages = checkRoute(registry, "r", config).problems.map(({ message }) => message);
  expect(messages).toEqual(['"postgres" sends a password or token to db unencrypted']);
});

it.each([
  ["in.jsonl", "?table=t", "no key, so a crash can repeat rows"],
  ["in.jsonl", "?table=t&key=id", "key id"],
  ["postgres-cdc://app@db/shop?publication=p", "?table=t", "a crash can repeat writes"],
])("summarizes the guarantee from %s to a table with %s", (from, options, summary) => {
  expect(shortPlan(from, `sqlite://shop.db${options}`).guarantee).toMatchObject({ summary });
});

it.each([
  [{ kafka: { url: "broker:9092", topic: "orders" } }, "kafka://broker:9092/orders"],
  [{ sqlx: { url: "postgres://app:p@ss@db/shop", table: "orders" } }, "postgres://db/shop orders"],
  [{ nats: { url: "nats://t0ken@a:4222,nats://t0ken@b:4222", subject: "orders" } }, "nats://a:4222,b:4222/orders"],
  [{ http: { url: "https://api.example/users/@me?mail=a@b&key=hunter2" } }, "https://api.example/users/@me"],
  [{ memory: { topic: "orders" } }, "memory://orders"],
])("names the output %j without its credentials", (output, label) => {
  expect(planOf({ input: { file: { path: "in.jsonl" } }, output }).output.label).toBe(label);
});
