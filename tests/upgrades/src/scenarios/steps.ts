import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { edit, type Raise, raiseByte, raiseField, raiseStateFile, type Scenario, thenRun } from "../scenario.ts";
import type { Servers } from "../servers.ts";
import { appendToInput, idsIn, outputIds, RUN } from "./parts.ts";

/** The keys of a fixture must not expire. */
const CENTURY_SECONDS = 100 * 365 * 86_400;
/** The shortest delay that is stored. */
const RETRY_DELAY_MS = 10_001;
const STORES = { postgres: "${PG}", mariadb: "${MYSQL}", mongodb: "${MONGO}", redis: "${REDIS}" };

type Store = keyof typeof STORES & keyof Servers;

/** Standard input has no position, so only the step remembers the earlier run. */
function withStep(step: object, store: Store | undefined) {
  return {
    servers: store ? [store] : [],
    route: { from: "-", steps: [step], to: "out.jsonl", exit_on_empty: true },
    command: `${RUN} < in.jsonl`,
  };
}

function deduplication(raise: Raise, store?: Store): Scenario {
  const options = { key: "id", ttl_seconds: CENTURY_SECONDS, store: store && STORES[store] };
  return {
    ...withStep({ deduplication: options }, store),
    feed: appendToInput,
    delivered: outputIds,
    formats: { "set of keys": raise },
  };
}

/** The running count must continue with 4. */
function aggregate(raise: Raise, store?: Store): Scenario {
  const options = {
    key: "${payload:shop}",
    into: "totals",
    fields: { n: "count", sum: "sum(id)" },
    consistency: "single_writer",
    store: store && STORES[store],
  };
  return {
    ...withStep({ aggregate: options }, store),
    feed: ({ files }, ids) => files.write("in.jsonl", ids.map((id) => `{"id":${id},"shop":"a"}\n`).join("")),
    delivered: ({ files }) => idsIn(files.read("out.jsonl"), "n"),
    formats: { aggregate: raise },
  };
}

/** Has so many keys that the store is a log. Each count must continue, not only that of the numbered messages. */
function aggregateOfManyKeys(): Scenario {
  const keys = 600;
  const scenario = aggregate(raiseStateFile(/aggregate-\w+\.json$/));
  return {
    ...scenario,
    feed(installation, ids) {
      scenario.feed(installation, ids);
      for (let n = 0; n < keys; n++) installation.files.write("in.jsonl", `{"id":0,"shop":"other ${n}"}\n`, "a");
    },
    delivered({ files }) {
      const lines = files.read("out.jsonl").split("\n");
      const counts = (shop: string) =>
        lines.filter((line) => line.includes(`"${shop}`)).flatMap((line) => idsIn(line, "n"));
      assert.deepEqual(counts("other"), [...Array<number>(keys).fill(1), ...Array<number>(keys).fill(2)]);
      return counts("a");
    },
    headers: [/aggregate-\w+\.json$/],
    maintenance: ["state repair"],
  };
}

/** Each of three stored rows grows by 3, and is sent again. */
function window(store: "postgres" | "mariadb" | undefined): Scenario {
  const options = { every: "1m", time: "at", key: "row", fields: { id: "sum(step)" }, keep: "366d" };
  const job = withStep({ window: { ...options, store: store ? STORES[store] : "sqlite:windows.db" } }, store);
  const message = (id: number): string => `{"at":"2026-01-01T00:00:00Z","row":${id % 3},"step":${Math.min(id, 3)}}\n`;
  return {
    ...job,
    route: { ...job.route, on_error: "drop" },
    feed: ({ files }, ids) => files.write("in.jsonl", ids.map(message).join("")),
    delivered: (installation) => outputIds(installation).sort((a, b) => a - b),
    formats: { window: raiseField(/windows\.db$|mqb_window/) },
  };
}

/** The first message fails once, so that all of them wait: those after the upgrade behind the stored ones. */
function retry(store: "postgres" | "mariadb" | undefined): Scenario {
  const handler = `export default (message, { attempt }) => {
  if (message.json().id === 1 && attempt === 1) throw new Error("not yet");
  return message;
};
`;
  const { servers, command } = withStep({}, store);
  const options = { after: [`${RETRY_DELAY_MS}ms`], key: "shop", store: store ? STORES[store] : "sqlite:retry.db" };
  return {
    servers,
    command,
    route: { from: "-", handler: "./handler.mjs", to: "out.jsonl", retry: options, exit_on_empty: true },
    feed({ files }, ids) {
      files.write("handler.mjs", handler);
      files.write("in.jsonl", ids.map((id) => `{"id":${id},"shop":"a"}\n`).join(""));
    },
    async record(installation) {
      await installation.succeed(command);
      await sleep(RETRY_DELAY_MS);
    },
    delivered: outputIds,
    formats: {
      "waiting messages": raiseField(/retry\.db$|mqb_retry/),
      "name of their store": raiseField(/waiting\.json$/),
    },
    mayChange: /retry\.db|mqb_retry/,
  };
}

const markCollection = edit(/^mongodb/, (text) => text.replace('"documents":[', '$&{"_id":"mqb_format_2"},'));

function markKeys(server: "postgres" | "mariadb"): Raise {
  const insert = `INSERT INTO mqb_dedup_upgrade_dedup_${server} (dedup_key, expire_at) VALUES ('mqb_format_2', 99999999999)`;
  return thenRun(/mqb_dedup/, insert);
}

function markStates(server: "postgres" | "mariadb"): Raise {
  const insert = `INSERT INTO mqb_aggregate_upgrade_aggregate_${server} (agg_key, state, version) VALUES ('mqb_format_2', '', 1)`;
  return thenRun(/mqb_aggregate/, insert);
}

export const STEPS: Record<string, Scenario> = {
  "dedup-folder": {
    ...deduplication(raiseByte(/keys-\d+\.log$/, 8)),
    headers: [/keys-\d+\.log$/],
    maintenance: ["state repair"],
  },
  "dedup-postgres": deduplication(markKeys("postgres"), "postgres"),
  "dedup-mariadb": deduplication(markKeys("mariadb"), "mariadb"),
  "dedup-mongodb": deduplication(markCollection, "mongodb"),
  "dedup-redis": deduplication(() => ({ "redis/mqb:dedup:upgrade_dedup_redis:mqb_format_2": "mqb1:a::" }), "redis"),
  "aggregate-file": aggregate(
    edit(/aggregate-\w+\.json$/, (text) =>
      text.replace("{", '{"mqb_aggregate_upgrade_aggregate_file/mqb_format_2": "",'),
    ),
  ),
  "aggregate-many-keys": aggregateOfManyKeys(),
  "window-sqlite": window(undefined),
  "window-postgres": window("postgres"),
  "window-mariadb": window("mariadb"),
  "retry-sqlite": retry(undefined),
  "retry-postgres": retry("postgres"),
  "retry-mariadb": retry("mariadb"),
  "aggregate-postgres": aggregate(markStates("postgres"), "postgres"),
  "aggregate-mariadb": aggregate(markStates("mariadb"), "mariadb"),
  "aggregate-mongodb": aggregate(markCollection, "mongodb"),
  "aggregate-redis": aggregate(
    edit(/^redis/, (value) => value.replace("mqb1:", "mqb2:")),
    "redis",
  ),
};
