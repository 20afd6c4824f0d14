// node bench/outbox.mjs [--rows N]: the relay of a PostgreSQL outbox to a file, compared with eight connections that insert
// the same rows, one per transaction. See compare.mjs for the other options.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { compare, parseFlags, print } from "./compare.mjs";
import { psql, withDatabase } from "./postgres.mjs";
import { measure } from "./process.mjs";

const CONNECTIONS = 8;
const WRITERS = "eight inserting connections";
const TABLE = "CREATE TABLE outbox (id bigserial PRIMARY KEY, order_id text, kind text, payload jsonb)";
const INSERT = `INSERT INTO outbox (order_id, kind, payload)
  VALUES (md5(random()::text), 'order_placed', jsonb_build_object('total', random(), 'note', repeat('x', 150)));`;

const flags = parseFlags({ rows: { type: "string", default: "200000" } });
const perConnection = Math.ceil(Number(flags.rows) / CONNECTIONS);
const count = perConnection * CONNECTIONS;
const dir = mkdtempSync(join(tmpdir(), "mqb-bench-"));
const [script, output] = [join(dir, "insert.sql"), join(dir, "events.jsonl")];

function insert(url) {
  psql(url, TABLE);
  const load = [`--client=${CONNECTIONS}`, `--transactions=${perConnection}`, `--file=${script}`];
  return measure(["pgbench", "--no-vacuum", ...load, url]);
}

async function relay(mqb, url) {
  await insert(url);
  rmSync(output, { force: true });
  const usage = await measure([...mqb, "copy", `${url}&table=outbox&outbox_order=id`, `file:${output}`]);

  const lines = readFileSync(output, "utf8").trimEnd().split("\n");
  const isOrdered = lines.every((line, index) => JSON.parse(line).metadata.id === String(index + 1));
  if (lines.length !== count || !isOrdered) throw new Error(`the file does not have the ${count} rows in order`);
  if (psql(url, "SELECT count(*) FROM outbox") !== "0") throw new Error("the outbox is not empty");
  return usage;
}

try {
  writeFileSync(script, INSERT);
  const tools = { mqb: (mqb) => withDatabase((url) => relay(mqb, url)), [WRITERS]: () => withDatabase(insert) };
  print([await compare({ title: "Outbox backlog", count, target: { tool: WRITERS, ratio: 1 }, tools }, flags)], flags);
} finally {
  rmSync(dir, { recursive: true });
}
