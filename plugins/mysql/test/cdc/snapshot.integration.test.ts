import { TempDir } from "@mqb/testkit";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { freshDatabase, isMysql, numbers, sql } from "../server.ts";
import { openCapture } from "./capture.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
let dir: TempDir;
const rows = (query: string) => sql(query, database.url);
beforeEach(async () => {
  database = await freshDatabase();
  dir = await TempDir.create();
});
afterEach(async () => {
  await database.drop();
  await dir.remove();
});

const options = (more: Readonly<Record<string, unknown>> = {}) => ({
  url: database.url,
  consume: "capture_all",
  cursor_id: "c",
  checkpoint_store: dir.file("state.json"),
  ...more,
});

interface Row {
  readonly id: number;
  readonly v: number;
}

describe("snapshots", () => {
  it("deliver each row and change once under concurrent writes", async () => {
    await rows(
      `CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, v INT NOT NULL); INSERT INTO t (v) SELECT 0 FROM ${numbers(1, 5000)}`,
    );
    const isExact = !(await isMysql());
    let isStopped = false;
    const inserted: Promise<number>[] = [0, 1, 2].map(async (writer) => {
      let count = 0;
      while (!isStopped) {
        await rows(
          `START TRANSACTION; INSERT INTO t (v) VALUES (1); UPDATE t SET v = v + 1 WHERE id = ${1 + writer + 3 * ((count * 7) % 1666)}; COMMIT`,
        );
        count++;
      }
      return count;
    });
    const source = await openCapture(options());
    const seen = new Map<number, number>();
    let [snapshot, changes] = [0, 0];
    const note = (messages: Iterable<{ json(): unknown; metadata: ReadonlyMap<string, string> }>) => {
      for (const message of messages) {
        const { id, v } = message.json() as Row;
        const kind = message.metadata.get("mysql.operation");
        const isRow = message.metadata.get("mysql.snapshot") === "true";
        if (isRow) snapshot++;
        else changes++;
        // An insert of an existing row is a duplicate, and an update from an unseen value is a gap.
        if (!isExact) expect(v).toBeLessThanOrEqual((seen.get(id) ?? v) + 1);
        else if (kind === "insert") expect(seen.has(id)).toBe(false);
        else expect(v).toBe(seen.get(id)! + 1);
        seen.set(id, v);
      }
    };
    while (changes < 200) note(await source.take(1));
    isStopped = true;
    const count = (await Promise.all(inserted)).reduce((sum, one) => sum + one, 0);
    const expected = await rows("SELECT id, v FROM t ORDER BY id");
    const isComplete = () => expected.every(([id, v]) => seen.get(Number(id)) === Number(v));
    while (!isComplete()) note(await source.take(1));
    expect(seen.size).toBe(expected.length);
    expect(seen.size).toBe(5000 + count);
    expect(snapshot).toBeGreaterThanOrEqual(5000);
    expect(changes).toBeLessThanOrEqual(2 * count);
    await source.close();
  });

  it("miss no row that is logged but not yet committed at the start", async () => {
    await rows("CREATE TABLE t (id INT PRIMARY KEY)");
    const end = async () => String(await rows("SHOW BINARY LOGS"));
    const before = await end();
    // Only MySQL can be paused between logging and committing.
    const delay = async (micros: number) =>
      (await isMysql()) && rows(`SET GLOBAL binlog_group_commit_sync_delay = ${micros}`);
    await delay(1_000_000);
    try {
      const writing = rows("INSERT INTO t VALUES (1)");
      await expect.poll(end).not.toBe(before);
      const source = await openCapture(options());
      await writing;
      expect((await source.take(1))[0]!.text()).toBe('{"id":1}');
      await source.close();
    } finally {
      await delay(0);
    }
  });

  it("resume after the last acked row without losing changes", async () => {
    await rows(
      `CREATE TABLE t (id INT PRIMARY KEY, v INT NOT NULL); INSERT INTO t SELECT seq, 0 FROM ${numbers(1, 100)}`,
    );
    const first = await openCapture(options());
    const initial = await first.take(40, 20);
    await first.close();
    expect(initial.map((message) => (message.json() as Row).id)).toEqual(Array.from({ length: 40 }, (_, i) => i + 1));
    await rows("UPDATE t SET v = 1 WHERE id IN (5, 95); DELETE FROM t WHERE id IN (6, 96)");
    const second = await openCapture(options());
    const state = new Map<number, number>(initial.map((message) => [(message.json() as Row).id, 0]));
    // 59 rows, and the four changes.
    for (const message of await second.take(63)) {
      const { id, v } = message.json() as Row;
      if (message.metadata.get("mysql.operation") === "delete") state.delete(id);
      else state.set(id, v);
    }
    expect([...state].sort(([a], [b]) => a - b)).toEqual(
      (await rows("SELECT id, v FROM t ORDER BY id")).map(([id, v]) => [Number(id), Number(v)]),
    );
    await rows("INSERT INTO t VALUES (200, 2)");
    expect((await second.take(1))[0]!.text()).toBe('{"id":200,"v":2}');
    await second.close();
    const third = await openCapture(options(), { draining: true });
    expect(await third.drain()).toEqual([]);
    await third.close();
  });

  it("repeat rows as changes if they changed during an interruption", async () => {
    await rows(
      `CREATE TABLE t (id INT PRIMARY KEY, v INT NOT NULL); INSERT INTO t SELECT seq, 0 FROM ${numbers(1, 100)}`,
    );
    const first = await openCapture(options());
    await first.take(40, 20);
    await first.close();
    await rows(
      "UPDATE t SET v = 1 WHERE id IN (5, 95); UPDATE t SET v = 2 WHERE id IN (5, 95); DELETE FROM t WHERE id IN (6, 96); INSERT INTO t VALUES (101, 7), (102, 8); DELETE FROM t WHERE id = 102",
    );
    const second = await openCapture(options(), { draining: true });
    const messages = await second.drain();
    await second.close();
    const received = new Map<number, string[]>();
    for (const message of messages) {
      const { id, v } = message.json() as Row;
      const { metadata } = message;
      const kind = metadata.get("mysql.snapshot") === "true" ? "row" : metadata.get("mysql.operation");
      received.set(id, [...(received.get(id) ?? []), `${kind} ${v}`]);
    }
    expect(new Set(messages.map(({ id }) => id)).size).toBe(messages.length);
    const changed: readonly [number, readonly string[]][] = [
      [5, ["update 1", "update 2"]],
      [6, ["delete 0"]],
      [95, ["row 2", "update 1", "update 2"]],
      [96, ["delete 0"]],
      [101, ["row 7", "insert 7"]],
      [102, ["insert 8", "delete 8"]],
    ];
    for (const [key, expected] of changed) {
      expect(received.get(key), `row ${key}`).toEqual(expected);
      received.delete(key);
    }
    // The other remaining rows arrive once.
    expect([...received].sort(([a], [b]) => a - b)).toEqual(
      Array.from({ length: 60 }, (_, i) => [41 + i, ["row 0"]]).filter(([key]) => key !== 95 && key !== 96),
    );
  });

  it("end without streaming with consume: snapshot", async () => {
    await rows(
      "CREATE TABLE a (id VARCHAR(9) PRIMARY KEY, v INT); CREATE TABLE b (id INT PRIMARY KEY); INSERT INTO a VALUES ('B', 1), ('a', 2); INSERT INTO b VALUES (7)",
    );
    const source = await openCapture(options({ consume: "snapshot" }));
    const messages = await source.take(3);
    expect(messages.map((message) => message.text())).toEqual(['{"id":"a","v":2}', '{"id":"B","v":1}', '{"id":7}']);
    expect(messages.map(({ metadata }) => metadata.get("mysql.key"))).toEqual(['["a"]', '["B"]', "[7]"]);
    await expect(source.receive()).rejects.toMatchObject({ code: "MQB_FINISHED", kind: "end" });
    await source.close();
  });

  it("read tables with a composite, binary or missing key across a restart", async () => {
    await rows(
      `CREATE TABLE a (tenant INT, id INT, PRIMARY KEY (tenant, id)); INSERT INTO a SELECT seq % 2, seq FROM ${numbers(1, 6000)};
       CREATE TABLE b (id VARBINARY(4) PRIMARY KEY); INSERT INTO b VALUES (0x00), (0xff); CREATE TABLE c (v INT); INSERT INTO c VALUES (1), (1)`,
    );
    const first = await openCapture(options());
    await first.take(10, 10);
    await first.close();
    const second = await openCapture(options(), { draining: true });
    const messages = await second.drain();
    await second.close();
    expect(new Set(messages.slice(0, -4).map(({ metadata }) => metadata.get("mqb.change.key"))).size).toBe(6000);
    expect(messages.slice(6000).map((item) => item.text())).toEqual([
      '{"id":"00"}',
      '{"id":"ff"}',
      '{"v":1}',
      '{"v":1}',
    ]);
  });
});
