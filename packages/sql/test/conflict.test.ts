import { describe, expect, it } from "vitest";
import { conflictHandling, isReadOnly } from "../src/statement/conflict.ts";
import { parseStatement } from "../src/statement/parse.ts";

const INSERT = "INSERT INTO t (id, n) VALUES (${payload:id}, ${payload:n})";
const UPSERT = `${INSERT} ON CONFLICT (id) DO UPDATE SET`;
const analyze = (sql: string) => conflictHandling(parseStatement(sql, "insert_query"));

describe("an insert_query", () => {
  it.each([
    [`${INSERT} ON CONFLICT (id) DO NOTHING`, []],
    [`${INSERT} on conflict(ID) do nothing returning id;`, []],
    ['INSERT INTO "T" ("Id", at) VALUES (${payload:id}::uuid, now()) ON CONFLICT ("Id") DO NOTHING', []],
    [`${INSERT} /* DO UPDATE */ ON CONFLICT (id) -- n = n + 1\n DO NOTHING`, []],
    [`${UPSERT} n = EXCLUDED.n`, [1]],
    [`${UPSERT} n = \${payload:n}`, [1]],
    [`${UPSERT} n = excluded.n WHERE excluded.n > t.n`, [1]],
    [`${UPSERT} n = GREATEST(t.n, excluded.n)`, [1]],
    [`${INSERT} ON DUPLICATE KEY UPDATE n = VALUES(n)`, [1]],
    [`${INSERT} AS fresh ON DUPLICATE KEY UPDATE n = fresh.n`, [1]],
    [`${INSERT} ON DUPLICATE KEY UPDATE id = id`, []],
    [INSERT.replace("INTO", "IGNORE INTO"), []],
  ])("absorbs a repeated row: %s", (sql, overwrites) => {
    expect(analyze(sql)).toMatchObject({ overwrites });
  });

  it.each([
    [INSERT, "inserts a repeated message again"],
    [`${INSERT} -- ON CONFLICT (id) DO NOTHING`, "inserts a repeated message again"],
    ["INSERT INTO t (a) VALUES (') ON CONFLICT (a) DO NOTHING')", "inserts a repeated message again"],
    [`${INSERT} # ON DUPLICATE KEY UPDATE id = id`, "not known to be idempotent"],
    [`${INSERT} ON CONFLICT DO NOTHING`, "does not name its key"],
    [`${INSERT} ON CONFLICT ON CONSTRAINT k DO NOTHING`, "does not name its key"],
    [INSERT.replace("INTO", "OR REPLACE INTO"), "does not name its key"],
    [INSERT.replace("INSERT", "REPLACE"), "does not name its key"],
    [`${INSERT} ON CONFLICT (serial) DO NOTHING`, 'key "serial" does not come from the message'],
    ["INSERT INTO t (id) VALUES (gen_random_uuid()) ON CONFLICT (id) DO NOTHING", "does not come from the message"],
    ["INSERT INTO t (id) VALUES (NULLIF(${payload:id}, '')) ON CONFLICT (id) DO NOTHING", 'key "id" may be NULL'],
    ["INSERT INTO t (id) VALUES (DEFAULT) ON CONFLICT (id) DO NOTHING", "does not come from the message"],
    ["INSERT INTO t (id) VALUES ('now'::timestamp) ON CONFLICT (id) DO NOTHING", "does not come from the message"],
    ["INSERT INTO t (id) VALUES (CURRENT_TIMESTAMP) ON CONFLICT (id) DO NOTHING", "does not come from the message"],
    [`${INSERT} ON CONFLICT (id) WHERE n > 0 DO NOTHING`, "not known to be idempotent"],
    [`${UPSERT} n = t.n + 1`, 'may change "n"'],
    [`${UPSERT} n = t.n + excluded.n`, 'may change "n"'],
    [`${UPSERT} n = 0`, 'may change "n"'],
    [`${UPSERT} n = excluded.id`, 'may change "n"'],
    [`${UPSERT} n = excluded.n, at = now()`, 'may change "at"'],
    [
      "INSERT INTO t (id, at) VALUES (${payload:id}, now()) ON CONFLICT (id) DO UPDATE SET at = excluded.at",
      'may change "at"',
    ],
    [`${INSERT} ON DUPLICATE KEY UPDATE n = n + VALUES(n)`, 'may change "n"'],
    [`${INSERT} ON CONFLICT (id) DO NOTHING; UPDATE c SET n = n + 1`, "not known to be idempotent"],
    [`WITH c AS (UPDATE c SET n = n + 1) ${INSERT} ON CONFLICT (id) DO NOTHING`, "not known to be idempotent"],
  ])("does not absorb a repeated row: %s", (sql, reason) => {
    expect(analyze(sql)).toMatchObject({ reason: expect.stringContaining(reason) });
  });
});

it.each([
  ["SELECT name, count(*) FROM users WHERE id IN (${payload:id}) AND note <> 'update';", true],
  ["SELECT nextval('tickets')", false],
  ["WITH c AS (UPDATE c SET n = n + 1 RETURNING n) SELECT n FROM c", false],
  ["INSERT INTO t (id) VALUES (${payload:id}) RETURNING id", false],
])("the lookup_query %s is read-only: %s", (sql, expected) => {
  expect(isReadOnly(parseStatement(sql, "lookup_query"))).toBe(expected);
});
