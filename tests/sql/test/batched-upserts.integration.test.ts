import { readFile, writeFile } from "node:fs/promises";
import { integer, pick, type Random, randomFrom, TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { createDatabase, drain } from "./databases.ts";

const SERVERS = ["postgres", "mariadb", "sqlite"] as const;
type Server = (typeof SERVERS)[number];

const SEEDS = [1, 2];
const ROWS = 250;
const BATCH_SIZE = 200;
/** `line` makes each message unique, and shows which version a row has. */
const COLUMNS = "line int, v varchar(8) CHECK (v <> 'bad'), n int CHECK (n BETWEEN 0 AND 99), u int";
const PLAIN_TABLE = `CREATE TABLE t (id int PRIMARY KEY, ${COLUMNS})`;
const LOG_LINE = "INSERT INTO log (line) VALUES (NEW.line)";

const CASELESS_TEXT = {
  postgres: "citext",
  mariadb: "varchar(8) COLLATE utf8mb4_general_ci",
  sqlite: "text COLLATE NOCASE",
};

const TRIGGER = {
  postgres: [
    "CREATE TABLE log (id serial, line int)",
    `CREATE FUNCTION log_line() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN ${LOG_LINE}; RETURN NEW; END'`,
    "CREATE TRIGGER logged BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION log_line()",
  ],
  mariadb: [
    "CREATE TABLE log (id serial, line int)",
    `CREATE TRIGGER logged BEFORE INSERT ON t FOR EACH ROW ${LOG_LINE}`,
  ],
  sqlite: [
    "CREATE TABLE log (id integer PRIMARY KEY, line int)",
    `CREATE TRIGGER logged BEFORE INSERT ON t BEGIN ${LOG_LINE}; END`,
  ],
};

interface Scenario {
  /** The statements that create the table `t`. */
  readonly schema: (server: Server) => readonly string[];
  /** Returns the JSON text of the members that differ from those of `ordinaryRow`. */
  readonly members?: (random: Random, line: number) => Record<string, string | undefined>;
  readonly options?: object;
  /** Selects what to compare in addition to `t`. */
  readonly query?: string;
  readonly skip?: Server;
}

const SCENARIOS: Record<string, Scenario> = {
  "an integer key": { schema: () => [PLAIN_TABLE] },
  "large statements": {
    schema: () => [PLAIN_TABLE],
    members: (random) => ({
      id: String(integer(random, 1, 1000)),
      v: random() < 0.02 ? '"bad"' : '"a"',
      n: "1",
      u: "1",
    }),
  },
  "a few hot keys": {
    schema: () => [PLAIN_TABLE],
    members: (random) => ({ id: pick(random, ["1", "1", "1", "2", "3"]) }),
  },
  "several spellings of an integer key": {
    schema: () => [PLAIN_TABLE],
    members: (random) => ({
      id: pick(random, ["#", "#", "#", '"#"', '"#"', "#.0", '"0#"']).replace("#", digit(random)),
    }),
  },
  "a key whose collation ignores case": {
    schema: (server) => [
      ...(server === "postgres" ? ["CREATE EXTENSION citext"] : []),
      `CREATE TABLE t (id ${CASELESS_TEXT[server]} PRIMARY KEY, ${COLUMNS})`,
    ],
    members: (random) => ({ id: `"${digit(random)}${pick(random, ["e", "e", "E", "E", "e ", "é", "\\u0065"])}"` }),
  },
  "a key of two columns": {
    schema: () => [`CREATE TABLE t (id int, region varchar(8), ${COLUMNS}, PRIMARY KEY (id, region))`],
    members: (random) => ({ id: digit(random), region: pick(random, ['"EU"', '"us"', '"a,b"']) }),
    options: { key: "id,region" },
  },
  "a second unique column": { schema: () => [PLAIN_TABLE, "CREATE UNIQUE INDEX one_u ON t (u)"] },
  "a second unique column that few rows set": {
    schema: () => [PLAIN_TABLE, "CREATE UNIQUE INDEX one_u ON t (u)"],
    members: (random) => ({ u: random() < 0.2 ? pick(random, ["1", "2", "null"]) : undefined }),
  },
  "a partial unique index": {
    schema: () => [PLAIN_TABLE, "CREATE UNIQUE INDEX one_u ON t (u) WHERE n < 50"],
    skip: "mariadb",
  },
  "a trigger": { schema: (server) => [PLAIN_TABLE, ...TRIGGER[server]], query: "SELECT line FROM log ORDER BY id" },
  // Each even line adds the next link of a chain, and each odd one points an older row at it.
  "a reference to the same table": {
    schema: () => [`CREATE TABLE t (id int PRIMARY KEY, ${COLUMNS}, FOREIGN KEY (u) REFERENCES t (id))`],
    members: (random, line) =>
      line % 2 === 0
        ? { id: `${line}`, u: line > 0 ? `${line - 2}` : "null", v: pick(random, ['"a"', undefined]), n: "1" }
        : { id: `${2 * integer(random, 0, (line - 1) / 2)}`, u: `${line - 1}` },
  },
  "on_conflict: skip": { schema: () => [PLAIN_TABLE], options: { key: undefined, on_conflict: "skip" } },
};

function digit(random: Random): string {
  return String(integer(random, 1, 9));
}

/** A row that may lack fields, and may have a value that mqb or the database rejects. */
function ordinaryRow(random: Random): Record<string, string | undefined> {
  const value = (valid: string, ...invalid: string[]): string | undefined =>
    random() < 0.08 ? pick(random, invalid) : pick(random, [valid, valid, valid, "null", undefined]);
  return {
    id: String(integer(random, 1, 30)),
    v: value(`"v${digit(random)}"`, '"bad"'),
    n: value(String(integer(random, 0, 99)), "100", '"text"', "{}"),
    u: pick(random, [String(integer(random, 1, 20)), undefined]),
  };
}

function generate({ members }: Scenario, seed: number): string[] {
  const random = randomFrom(seed);
  return Array.from({ length: ROWS }, (_, line) => {
    const row = Object.entries({ line: String(line), ...ordinaryRow(random), ...members?.(random, line) });
    const present = row.filter(([, json]) => json !== undefined);
    return `{${present.map(([name, json]) => `"${name}":${json}`).join()}}\n`;
  });
}

/** Runs a route into a new table. */
async function write(server: Server, scenario: Scenario, lines: readonly string[], batchSize: number) {
  const db = await createDatabase(server, ...scenario.schema(server));
  await using dir = await TempDir.create();
  const [source, deadLetters] = [dir.file("in.jsonl"), dir.file("dead.jsonl")];
  await writeFile(source, lines.join(""));

  await drain({
    input: { file: { path: source, format: "raw" } },
    output: {
      sqlx: { url: db.url, table: "t", columns: "auto", key: "id", value_format: "standard", ...scenario.options },
    },
    dead_letter: { file: { path: deadLetters, format: "raw" } },
    batch_size: batchSize,
  });

  const records = (await readFile(deadLetters, "utf8")).trimEnd().split("\n");
  return {
    rows: await db.query("SELECT * FROM t ORDER BY line"),
    more: scenario.query && (await db.query(scenario.query)),
    deadLetters: records.map((record): string => JSON.parse(JSON.parse(record).letter).payload),
  };
}

describe.each(SERVERS)("%s: batched upserts have the same result as single ones", (server) => {
  const scenarios = Object.entries(SCENARIOS).filter(([, { skip }]) => skip !== server);

  it.each(scenarios)("with %s", async (_, scenario) => {
    for (const seed of SEEDS) {
      const lines = generate(scenario, seed);
      const single = await write(server, scenario, lines, 1);
      expect(single.rows.length).toBeGreaterThan(1);
      expect(lines).toContain(`${single.deadLetters[0]}\n`);

      expect(await write(server, scenario, lines, BATCH_SIZE), `seed ${seed}`).toEqual(single);
    }
  });
});
