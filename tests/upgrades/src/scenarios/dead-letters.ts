import assert from "node:assert/strict";
import { raiseField, type Scenario } from "../scenario.ts";
import { idsIn, RUN, replaceInput, tableIds } from "./parts.ts";

const REPLAY = "dlq replay $NAME --all";
const ORDERS = "${PG}?table=orders";

/** The target rejects three messages, of which the first is replayed before the upgrade. */
function rejectedByTable(route: object) {
  return {
    servers: ["postgres"],
    route: { from: "-", to: ORDERS, exit_on_empty: true, ...route },
    command: REPLAY,
    feed: replaceInput,
    async record(installation) {
      const database = installation.server("postgres");
      await database.query("CREATE TABLE orders (id int CONSTRAINT closed CHECK (id > 3))");
      await installation.run(`${RUN} < in.jsonl`);
      await database.query("ALTER TABLE orders DROP CONSTRAINT closed");
      await installation.succeed(`dlq replay $NAME --search '"id":1'`);
      assert.deepEqual(await database.query("SELECT id FROM orders"), ["1"]);
    },
    async resume(installation) {
      // The second replay finds nothing, although two releases have written the journal.
      for (const command of [REPLAY, REPLAY, `${RUN} < in.jsonl`]) await installation.succeed(command);
    },
    delivered: tableIds("postgres", "orders"),
  } satisfies Partial<Scenario>;
}

export const DEAD_LETTERS: Record<string, Scenario> = {
  "dead-letters": {
    ...rejectedByTable({ dead_letter: "dead.jsonl" }),
    formats: {
      letter: raiseField(/dead\.jsonl$/, "mqb.dlq.format"),
      "replay journal": raiseField(/replayed/, "mqb.dlq.format"),
    },
  },
  "dlq-step": { ...rejectedByTable({ steps: [{ dlq: { endpoint: "dead.jsonl" } }] }), formats: {} },
  // Only the long form continues after a rejected message, which it saves in its folder.
  "letter-file": {
    ...rejectedByTable({}),
    route: {
      input: { file: { path: "in.jsonl", format: "raw" } },
      output: { sqlx: { url: "${PG}", table: "orders", columns: "auto" } },
      exit_on_empty: true,
    },
    async resume(installation) {
      const { stdout } = await installation.succeed("dlq list $NAME");
      assert.deepEqual(idsIn(stdout).sort(), [2, 3], stdout);
      for (const command of [REPLAY, REPLAY, RUN]) await installation.succeed(command);
    },
    formats: {
      letter: raiseField(/mqb-route-\w+\/dead-letters\.jsonl$/, "mqb.dlq.format"),
      "replay journal": raiseField(/replayed/, "mqb.dlq.format"),
    },
  },
  // The handler was a step, and the route is rewritten as the changelog says. Each letter must pass each step once.
  "handler-step": {
    onlyIn: "0.1.0",
    route: {
      from: "-",
      steps: [{ edit: { compute: { n: "id * 10" }, remove: "id" } }, { handler: "./handler.mjs" }],
      to: "out.jsonl",
      dead_letter: "dead.jsonl",
      exit_on_empty: true,
    },
    command: REPLAY,
    feed: replaceInput,
    async record(installation) {
      const { files } = installation;
      files.write("handler.mjs", "export default () => { throw Object.assign(new Error(), { retryable: false }); };");
      await installation.run(`${RUN} < in.jsonl`);
      assert.deepEqual(idsIn(files.read("dead.jsonl").replaceAll("\\", ""), "n"), [10, 20, 30]);
    },
    async resume(installation) {
      const { files } = installation;
      files.write("handler.mjs", "export default (message) => ({ handled: message.json().n / 10 });");
      files.write("mqb.yaml", files.read("mqb.yaml").replace(/,\{("handler":"[^"]*")\}\]/, "],$1"));

      // The letters may or may not have passed the removal, so the replay needs a configuration without it.
      const refused = await installation.run(REPLAY);
      assert.match(refused.stdout + refused.stderr, /which hides fields/);
      files.write("replay.yaml", files.read("mqb.yaml").replace(',"remove":"id"', ""));
      for (const command of [`${REPLAY} -c replay.yaml`, `${RUN} < in.jsonl`]) await installation.succeed(command);
    },
    delivered: ({ files }) => idsIn(files.read("out.jsonl"), "handled"),
    formats: {},
  },
};
