import assert from "node:assert/strict";
import { utimesSync } from "node:fs";
import { connectAsync } from "mqtt";
import type { Installation } from "../installation.ts";
import { edit, raiseField, raiseStateFile, type Scenario } from "../scenario.ts";
import { kafkaUrl, mqttUrl } from "../system.ts";
import { appendToInput, idsAt, idsIn, insertOrders, jsonLines, ORDERS, outputIds, RUN, tableIds } from "./parts.ts";

const checkpointIn = (keys: RegExp) => raiseField(keys, "mqb_checkpoint");
const fromOrders = { servers: ["postgres"], feed: insertOrders("postgres") } as const;
const fileToFile = { command: RUN, feed: appendToInput, delivered: outputIds };
const IDLE_FILES = 150;
const GROUP = { file: { path: "in.jsonl", format: "raw", mode: "group_subscribe", group_id: "readers" } };
const OUTPUT = { file: { path: "out.jsonl", format: "raw" } };
const GROUP_FILE = ".mqb/mqb-route-upgrade_kafka_subscriber/kafka-group.json";
const CHANGES = { url: "${PG}", publication: "upgrade_slot", slot_name: "upgrade_slot" };

async function publish(installation: Installation, ids: readonly number[]): Promise<void> {
  installation.files.write("in.jsonl", jsonLines(ids));
  await installation.succeed(`copy in.jsonl "kafka://${kafkaUrl()}/$NAME"`);
}

/** A slot has only the changes after its creation, so the rows are inserted again. */
async function captureWithNewSlot(installation: Installation, ids: readonly number[]): Promise<void> {
  await installation.server("postgres").query("DELETE FROM orders");
  await installation.succeed(RUN);
  await insertOrders("postgres")(installation, ids);
  await installation.succeed(RUN);
}

/** Unless a scenario names its position, mqb derives the id. If that changed, the first messages would arrive again. */
export const POSITIONS: Record<string, Scenario> = {
  "route-from-file": {
    ...fileToFile,
    route: { from: "in.jsonl", to: "out.jsonl", exit_on_empty: true },
    formats: { "state file": raiseStateFile(/position\.json$/) },
    headers: [/position\.json$/],
    maintenance: ["state repair", "checkpoint reset --route $NAME"],
  },
  "route-from-table": {
    ...fromOrders,
    route: { from: ORDERS, to: "out.jsonl", exit_on_empty: true },
    command: RUN,
    delivered: outputIds,
    formats: { checkpoint: checkpointIn(/position\.json$|mqb_cursors/) },
    maintenance: ["checkpoint reset --route $NAME", "checkpoint set --route $NAME --value int:0"],
  },
  "route-from-folder": {
    ...fileToFile,
    route: { from: "in/", to: "out.jsonl", exit_on_empty: true },
    feed({ files }, ids) {
      const name = `in/${ids.join("")}.jsonl`;
      files.write(name, jsonLines(ids));
      // A whole second can be restored exactly.
      const modified = Math.floor(Date.now() / 1000);
      utimesSync(`${files.path}/${name}`, modified, modified);
    },
    // A position with few files is still written as version 2, so the first unknown version is two ahead.
    formats: { checkpoint: raiseField(/position\.json$/, "mqb_checkpoint", 2) },
  },
  // The folder is not named like an input, because replacing its inodes would break the checksums of a state log. So the
  // files are recognized by their contents, as after a restore from a backup.
  "route-from-many-files": {
    route: { from: "many/", to: "out.jsonl", exit_on_empty: true },
    command: RUN,
    feed({ files }, ids) {
      if (ids.includes(1)) for (let n = 0; n < IDLE_FILES; n++) files.write(`many/${n}.jsonl`, `{"idle":${n}}\n`);
      files.write("many/active.jsonl", jsonLines(ids), "a");
    },
    delivered(installation) {
      assert.equal(idsIn(installation.files.read("out.jsonl"), "idle").length, IDLE_FILES);
      return outputIds(installation);
    },
    formats: { "state file": raiseStateFile(/position\.json$/) },
    headers: [/position\.json$/],
    maintenance: ["state repair", "checkpoint reset --route $NAME"],
  },
  "file-group": {
    ...fileToFile,
    route: { input: GROUP, output: OUTPUT, exit_on_empty: true },
    formats: { "offset file": raiseField(/\.offset\.id$/) },
    headers: [/\.offset$/, /\.offset\.id$/],
    maintenance: ["checkpoint reset --route $NAME"],
  },
  "copy-to-file": {
    ...fromOrders,
    command: `copy "${ORDERS}" out.jsonl --resume --drain --filter "id > 0"`,
    delivered: outputIds,
    formats: { checkpoint: checkpointIn(/./) },
  },
  "copy-to-postgres": {
    servers: ["mariadb", "postgres"],
    command: 'copy "$MYSQL?table=orders&cursor_column=id" "$PG?table=copied" --resume --drain',
    feed: insertOrders("mariadb"),
    delivered: tableIds("postgres", "copied"),
    formats: { checkpoint: checkpointIn(/mqb_(state|cursors)/) },
  },
  "copy-to-mariadb": {
    ...fromOrders,
    servers: ["postgres", "mariadb"],
    command: `copy "${ORDERS}" "$MYSQL?table=copied" --resume --drain`,
    delivered: tableIds("mariadb", "copied"),
    formats: { checkpoint: checkpointIn(/mqb_(state|cursors)/) },
  },
  "copy-to-sqlite": {
    ...fromOrders,
    command: `copy "${ORDERS}" "sqlite://out.db?table=copied" --resume --drain`,
    delivered: idsAt("sqlite://out.db?table=copied"),
    formats: { checkpoint: checkpointIn(/out\.db$/) },
  },
  "copy-to-mongodb": {
    ...fromOrders,
    servers: ["postgres", "mongodb"],
    command: `copy "${ORDERS}" "$MONGO&collection=copied" --resume --drain`,
    delivered: idsAt("$MONGO&collection=copied"),
    formats: { checkpoint: checkpointIn(/mqb_state/) },
  },
  "copy-to-bucket": {
    ...fromOrders,
    servers: ["postgres", "s3"],
    command: `copy "${ORDERS}" "$S3/lake/?format=parquet" --resume --drain`,
    delivered: idsAt("$S3/lake/?format=parquet"),
    formats: { checkpoint: checkpointIn(/checkpoints\//), "Parquet schema": raiseField(/schema-/) },
    headers: [/checkpoints\/orders/, /schema-/],
  },
  "position-in-redis": {
    ...fromOrders,
    servers: ["postgres", "redis"],
    route: { from: { uri: ORDERS, checkpoint_store: "${REDIS}" }, to: "out.jsonl", exit_on_empty: true },
    command: RUN,
    delivered: outputIds,
    formats: { "Redis value": edit(/^redis/, (value) => value.replace("mqb1:", "mqb2:")) },
  },
  // The broker keeps the session across the upgrade, under this client id.
  "mqtt-session": {
    route: { from: { uri: "${MQTT}", topic: "upgrade/orders" }, to: "out.jsonl" },
    command: RUN,
    async feed({ name }, ids) {
      const url = mqttUrl();
      const clientId = `mqb-route-${name}`;
      await (await connectAsync(url, { clientId, clean: true })).endAsync();
      const session = await connectAsync(url, { clientId, clean: false });
      await session.subscribeAsync("upgrade/orders", { qos: 1 });
      await session.endAsync();

      const sender = await connectAsync(url);
      for (const id of ids) await sender.publishAsync("upgrade/orders", JSON.stringify({ id }), { qos: 1 });
      await sender.endAsync();
    },
    record: (installation) => installation.runUntil(RUN, () => outputIds(installation).includes(3), "SIGTERM"),
    resume: (installation) => installation.runUntil(RUN, () => outputIds(installation).includes(6), "SIGTERM"),
    delivered: outputIds,
    formats: { subscription: raiseStateFile(/subscription\.json$/) },
  },
  // The broker keeps the offsets across the upgrade, under the group that the file names.
  "kafka-subscriber": {
    route: { input: { kafka: { url: "${KAFKA}" } }, output: OUTPUT },
    command: RUN,
    feed: publish,
    async record(installation) {
      await installation.runUntil(
        RUN,
        () => installation.files.read(GROUP_FILE).includes(installation.name),
        "SIGTERM",
      );
      await publish(installation, [1, 2, 3]);
      await installation.runUntil(RUN, () => outputIds(installation).includes(3), "SIGTERM");
    },
    async afterRestore(installation) {
      const [group] = /event-sub-[\w-]+/.exec(installation.files.read(GROUP_FILE)) ?? [];
      if (group === undefined) return;
      await publish(installation, [1, 2, 3]);
      await installation.succeed(`copy "kafka://${kafkaUrl()}/$NAME?group_id=${group}" null: --drain`);
    },
    resume: (installation) => installation.runUntil(RUN, () => outputIds(installation).includes(6), "SIGTERM"),
    delivered: outputIds,
    formats: { group: raiseField(/kafka-group\.json$/) },
    headers: [/kafka-group\.json$/],
  },
  // A restore drops the slot, which the route must notice from the record in its folder.
  "used-slot": {
    servers: ["postgres"],
    route: { input: { postgres_cdc: { ...CHANGES, create_publication: true } }, output: OUTPUT, exit_on_empty: true },
    command: RUN,
    feed: insertOrders("postgres", "PRIMARY KEY"),
    record: (installation) => captureWithNewSlot(installation, [1, 2, 3]),
    async resume(installation) {
      assert.match((await installation.run(RUN)).stderr, /was dropped or lost/);
      await installation.succeed("checkpoint reset --route $NAME");
      await captureWithNewSlot(installation, [4, 5, 6]);
    },
    delivered: outputIds,
    formats: { "slot record": checkpointIn(/slots\.json$/) },
    headers: [/slots\.json$/],
  },
  sequence: {
    ...fileToFile,
    route: {
      input: {
        sequence: {
          endpoints: [{ file: { path: "history.jsonl", format: "raw" } }, GROUP],
          cursor_id: "phases",
          checkpoint_store: "file:phase.json",
        },
      },
      output: OUTPUT,
      exit_on_empty: true,
    },
    record(installation) {
      installation.files.write("history.jsonl", jsonLines([1, 2]));
      installation.files.write("in.jsonl", jsonLines([3]));
      return installation.succeed(RUN);
    },
    formats: { phase: edit(/phase\.json$/, (text) => text.replace("{", '{"sequence:phases:mqb_format_2": "",')) },
  },
  schedule: {
    ...fileToFile,
    route: { input: GROUP, output: OUTPUT, schedule: { cron: "* * * * * *", store: "file:runs.json" } },
    record: (installation) =>
      installation.runUntil(RUN, () => installation.files.read("runs.json").includes("through"), "SIGTERM"),
    resume: (installation) => installation.runUntil(RUN, () => outputIds(installation).includes(6), "SIGTERM"),
    formats: { "run record": raiseField(/runs\.json$/) },
  },
};
