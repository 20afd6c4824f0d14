import { createBridge, createRegistry } from "@mqb/core";
import expression from "@mqb/expression";
import file from "@mqb/file";
import mysql from "@mqb/mysql";
import postgres from "@mqb/postgres";
import { describeError } from "@mqb/sdk";
import sqlite from "@mqb/sqlite";
import standard from "@mqb/standard";
import { recordingLogger } from "@mqb/testkit";
import transform from "@mqb/transform";
import { describe, expect, it, onTestFinished } from "vitest";
import { isPostgres, type Server } from "../../../sql/test/databases.ts";
import { createMirror } from "../../../sql/test/mirror.ts";

const registry = createRegistry([standard, file, expression, transform, postgres, mysql, sqlite]);

export const TIMEOUT = { timeout: 120_000 };
const POLL = { timeout: 60_000 };

function startRoute(config: object) {
  const log = recordingLogger();
  const bridge = createBridge({ registry, log });
  onTestFinished(async () => void (await bridge.stop()));
  const route = bridge.route("copy", { ...config, startup_timeout_ms: 60_000 });
  const messages = () => log.entries.map(({ message }) => message);
  return {
    route,
    started: route.start(),
    stop: () => bridge.stop(),
    messages,
    /** The tables that were copied again, each with the reason. */
    copies: () =>
      messages().flatMap((message) => /^copying \S*?(\w+) again(.*)/.exec(message)?.slice(1).join("") ?? []),
  };
}

/** Drains a route. `error` is `undefined` if it has completed. */
export async function attempt(config: object) {
  const { route, started, stop, copies, messages } = startRoute({ ...config, exit_on_empty: true });
  await started;
  const result = await route.done;
  await stop();
  const { error } = result as { error?: Error & { hint?: string } };
  const text = `${describeError(error)} ${error?.hint}`;
  return { error: result.outcome === "completed" ? undefined : text, copies: copies(), messages: messages() };
}

type Mirror = Awaited<ReturnType<typeof createMirror>>;

export function withSink({ route }: Mirror, options: object, rest: object = {}): object {
  return { ...route, output: { sqlx: { ...route.output.sqlx, ...options }, ...rest } };
}

/** Runs statements in the target, in which `$t` stands for the mirror of the table t. */
export async function inTarget(mirror: Mirror, ...statements: string[]): Promise<void> {
  if (isPostgres(mirror.target.server))
    await mirror.target.query(`CREATE SCHEMA IF NOT EXISTS ${mirror.inTarget("").slice(0, -1)}`);
  for (const sql of statements) await mirror.target.query(sql.replace(/\$([a-z]+)/g, (_, t) => mirror.inTarget(t)));
}

/** The behavior that is the same for all sources and targets. */
export function mirrorTargetSuite(from: Server, to: Server): void {
  const retype = (column: string, type: string): string =>
    isPostgres(from) ? `ALTER ${column} TYPE ${type}` : `MODIFY ${column} ${type}`;
  const dropKey = isPostgres(from) ? "DROP CONSTRAINT t_pkey" : "DROP PRIMARY KEY";
  const create = (...more: string[]) =>
    createMirror(
      from,
      to,
      "CREATE TABLE t (id int PRIMARY KEY, tenant int NOT NULL, v int)",
      "INSERT INTO t VALUES (1, 1, 10), (2, 1, 20)",
      ...more,
    );

  describe(`the target of a mirror from ${from} to ${to}`, TIMEOUT, () => {
    it("gives its own table the new types, names and key of the source", async () => {
      const mirror = await create();
      await mirror.expectMirrored("t");
      await mirror.write(
        `ALTER TABLE t ${retype("v", "numeric(10,2)")}`,
        "UPDATE t SET v = v + 0.25",
        `ALTER TABLE t ${dropKey}, ADD PRIMARY KEY (id, tenant)`,
        "INSERT INTO t VALUES (1, 2, 0.75)",
        "ALTER TABLE t RENAME COLUMN id TO code",
      );
      await mirror.expectMirrored("t");
      await mirror.write("UPDATE t SET v = 1.25 WHERE code = 1 AND tenant = 2", "ALTER TABLE t ADD note text");
      expect(await attempt(mirror.route)).toMatchObject({ error: undefined, copies: [] });
      expect(await mirror.targetRows("t")).toEqual(["1|1|10.25|NULL", "1|2|1.25|NULL", "2|1|20.25|NULL"]);
    });

    it("keeps a column that the user added, and never alters a table that the user created in place of its own", async () => {
      const mirror = await create();
      await mirror.expectMirrored("t");
      await inTarget(mirror, "ALTER TABLE $t ADD mine int", "UPDATE $t SET mine = 7", "DELETE FROM $t WHERE id = 2");
      await mirror.write("INSERT INTO t VALUES (3, 1, 30)", "DELETE FROM t WHERE id = 2");
      expect((await attempt(mirror.route)).copies).toEqual(["t: a delete matched no row of the target"]);
      expect(await mirror.targetRows("t")).toEqual(["1|1|10|7", "3|1|30|NULL"]);
      await mirror.write("ALTER TABLE t RENAME COLUMN v TO w");
      expect((await attempt(mirror.route)).error).toMatch(/\bt: .*would lose the column mine/);

      await inTarget(mirror, "DROP TABLE $t", "CREATE TABLE $t (id int PRIMARY KEY, tenant int, v int)");
      expect((await attempt(mirror.route)).error).toMatch(/\bt: it has no column w.*add or rename the column/);
    });

    it("stops in every run, and keeps the rows, if a prepared table cannot hold a value or the key", async () => {
      const mirror = await create();
      await inTarget(mirror, "CREATE TABLE $t (id int PRIMARY KEY, tenant int, v int NOT NULL)");
      await mirror.expectMirrored("t");
      await mirror.write("UPDATE t SET v = NULL WHERE id = 2");
      for (let run = 0; run < 2; run++) expect((await attempt(mirror.route)).error).toMatch(/\bt: .*\bv\b/);
      expect(await mirror.targetRows("t")).toEqual(["1|1|10", "2|1|20"]);
      await mirror.write("UPDATE t SET v = 21 WHERE id = 2");
      await mirror.expectMirrored("t");

      await mirror.write(`ALTER TABLE t ${dropKey}, ADD PRIMARY KEY (id, tenant)`, "INSERT INTO t VALUES (1, 2, 0)");
      for (let run = 0; run < 2; run++)
        expect((await attempt(mirror.route)).error).toMatch(/\bt: the source's key is \(id, tenant\)/);
      expect(await mirror.targetRows("t")).toEqual(["1|1|10", "2|1|21"]);
    });

    it("replaces the rows of a prepared table only if none is lost, or on request", async () => {
      const mirror = await create("CREATE TABLE a (id int PRIMARY KEY, v int)", "INSERT INTO a VALUES (1, 1), (2, 2)");
      await inTarget(
        mirror,
        "CREATE TABLE $a (id int PRIMARY KEY, v int)",
        "INSERT INTO $a VALUES (1, 0)",
        "CREATE TABLE $t (id int PRIMARY KEY, tenant int, v int)",
        "INSERT INTO $t VALUES (1, 0, 0), (9, 0, 0)",
      );
      for (let run = 0; run < 2; run++)
        expect((await attempt(mirror.route)).error).toMatch(/\bt: .* the source lacks 1 of them.*load_mode: replace/);
      expect([await mirror.targetRows("a"), await mirror.targetRows("t")]).toEqual([
        ["1|1", "2|2"],
        ["1|0|0", "9|0|0"],
      ]);
      expect((await attempt(withSink(mirror, { load_mode: "replace" }))).error).toBeUndefined();
      expect(await mirror.targetRows("t")).toEqual(["1|1|10", "2|1|20"]);
    });

    it("copies a table again after it was dropped or has diverged, and not for ordinary changes", async () => {
      const mirror = await create();
      const running = startRoute(mirror.route);
      const expectEqual = async (...statements: string[]) => {
        await mirror.write(...statements);
        const expected = (await mirror.source.query("SELECT * FROM t")).sort();
        await expect.poll(() => mirror.targetRows("t").catch(() => []), POLL).toEqual(expected);
      };
      await running.started;
      await expectEqual();
      await expectEqual(
        "INSERT INTO t VALUES (3, 1, 30)",
        "UPDATE t SET v = 31 WHERE id = 3",
        "UPDATE t SET id = 4 WHERE id = 3",
      );
      await expectEqual("DELETE FROM t WHERE id = 4", "INSERT INTO t VALUES (4, 1, 40)");
      expect(running.copies()).toEqual([]);
      await inTarget(mirror, "DROP TABLE $t");
      await expectEqual("UPDATE t SET v = 0 WHERE id = 1");
      await inTarget(mirror, "ALTER TABLE $t DROP COLUMN v");
      await expectEqual("UPDATE t SET v = 1 WHERE id = 1");
      await expectEqual("UPDATE t SET v = 2 WHERE id = 1");
      await inTarget(mirror, "DELETE FROM $t");
      await expectEqual("UPDATE t SET v = 3 WHERE id = 1");
      expect(running.copies()).toEqual([
        "t: the target table was dropped",
        "t: the target table has lost the column v",
        "t: an update matched no row of the target",
      ]);
      await running.stop();
    });
  });
}
