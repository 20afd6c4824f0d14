import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, Message, type Outcome, type Plugin } from "@mqb/core/plugin";
import { texts } from "@mqb/testkit";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { CORPUS } from "./injection-corpus.ts";

export interface InjectedDatabase {
  readonly plugin: Plugin;
  /** The URL of an empty database. */
  url(): string;
  /** Runs a statement through an independent client. */
  sql(statement: string): Promise<unknown[][]>;
  /** The identifier quote. */
  readonly quote: string;
  readonly hasCopy?: boolean;
}

const TEXT = "varchar(100)";
const never = new AbortController().signal;
const record = (fields: object, metadata: Record<string, string> = {}): Message =>
  new Message(JSON.stringify(fields), new Map(Object.entries(metadata)));

/**
 * Sends the corpus through every name and value that reaches a statement. Each must arrive unchanged or be rejected.
 */
export function testInjection({ plugin, url, sql, quote, hasCopy }: InjectedDatabase): void {
  const bridge = createBridge({ registry: createRegistry([plugin]) });
  const quoted = (name: string): string => quote + name.replaceAll(quote, quote + quote) + quote;
  const output = (options: object) => bridge.openPublisher({ sqlx: { url: url(), ...options } });
  const input = (options: object) => bridge.openConsumer({ sqlx: { url: url(), ...options } });
  const writeModes = hasCopy ? [{ bulk_copy: false }, { bulk_copy: true }] : [{ bulk_copy: false }];
  const names = CORPUS.map(quoted).join(", ");
  const columns = (type: string): string => CORPUS.map((name) => `${quoted(name)} ${type}`).join(", ");
  const whole = Object.fromEntries(CORPUS.map((text) => [text, text]));
  let tables = 0;

  async function create(definition: string): Promise<string> {
    await sql(`CREATE TABLE t${++tables} (${definition})`);
    return `t${tables}`;
  }

  async function send(options: object, messages: readonly Message[]): Promise<readonly Outcome[]> {
    const publisher = await output(options);
    const outcomes = (await publisher.send(batchOf(messages), never)) ?? [];
    await publisher.close();
    expect(outcomes.filter(({ type }) => type === "failed")).toEqual([]);
    return outcomes;
  }

  /** Reads and acks one row through a new consumer. */
  async function next(options: object): Promise<Record<string, string>> {
    const consumer = await input(options);
    try {
      const delivery = await consumer.receive(1, never);
      const [row] = texts(delivery.batch);
      await delivery.commit();
      return JSON.parse(row!) as Record<string, string>;
    } finally {
      await consumer.close();
    }
  }

  describe("text that looks like SQL", () => {
    // Keeps the shared pools open between tests.
    let openEndpoints: { close(): Promise<void> }[];
    beforeAll(async () => {
      await sql(`CREATE TABLE canary (song ${TEXT})`);
      await sql("INSERT INTO canary VALUES ('alive')");
      const table = await create("v int");
      openEndpoints = [await output({ table, columns: "auto" }), await input({ table, cursor_column: "v" })];
    });
    afterEach(async () => expect(await sql("SELECT song FROM canary")).toEqual([["alive"]]));
    afterAll(() => Promise.all(openEndpoints.map((end) => end.close())));

    it("is only ever the name of a table", async () => {
      for (const table of [
        "",
        "a.b.c",
        ...CORPUS.filter((text) => !text.includes("${")).flatMap((text) => [text, `${text}.t`]),
      ]) {
        await expect(output({ table }), table).rejects.toMatchObject({
          kind: expect.stringMatching(/config|connection/),
        });
        await expect(input({ table }), table).rejects.toMatchObject({
          kind: expect.stringMatching(/config|connection/),
        });
      }
    });

    it.each(["key", "extra_column", "cursor_column"])("is rejected as a %s that is not a column", async (field) => {
      const table = await create(`v ${TEXT} PRIMARY KEY`);
      for (const text of CORPUS) {
        const options = { table, [field]: text };
        const opening = field === "cursor_column" ? input(options) : output({ ...options, columns: "auto" });
        await expect(opening, text).rejects.toMatchObject({ code: "MQB_SQL_NO_COLUMN" });
      }
    });

    it.each(writeModes)("is the name of a field and of its column: %o", async (mode) => {
      const table = await create(columns(TEXT));
      await send({ table, columns: "auto", ...mode }, [record(whole), record(whole)]);
      await send({ table, columns: "auto", ...mode }, [record({ ...whole, more: 1 })]);
      expect(await sql(`SELECT ${names} FROM ${table}`)).toEqual([CORPUS, CORPUS, CORPUS]);
    });

    it("is the name of a key, and of the columns that are updated", async () => {
      const table = await create(`n ${TEXT}, ${columns(`${TEXT} UNIQUE`)}`);
      // A comma separates key columns.
      for (const key of CORPUS.filter((text) => !text.includes(","))) {
        await send({ table, columns: "auto", key }, [record({ ...whole, n: key })]);
        expect(await sql(`SELECT n, ${names} FROM ${table}`)).toEqual([[key, ...CORPUS]]);
      }
    });

    it.each(writeModes)("is the name of an extra_column, and of the fields in it: %o", async (mode) => {
      const table = await create(columns("text"));
      const extra = (text: string) => ({ [`x${text}`]: text });
      for (const text of CORPUS)
        await send({ table, columns: "auto", extra_column: text, ...mode }, [record(extra(text))]);
      const [row] = await sql(`SELECT ${CORPUS.map((text) => `max(${quoted(text)})`).join(", ")} FROM ${table}`);
      expect(row!.map((cell) => JSON.parse(cell as string))).toEqual(CORPUS.map(extra));
    });

    it("is the name of a cursor_column and of its position, and the position itself", async () => {
      const table = await create(columns(TEXT));
      const later = Object.fromEntries(CORPUS.map((text) => [text, `${text}z`]));
      await send({ table, columns: "auto" }, [record(whole), record(later)]);
      for (const text of CORPUS) {
        const options = { table, cursor_column: text, cursor_id: text };
        expect([await next(options), await next(options)], text).toEqual([whole, later]);
      }
    });

    const INSERT = "(v, m) VALUES (${payload:v}, ${metadata:m})";
    it.each<{ insert?: string; bulk_copy?: boolean }>([
      ...writeModes.flatMap((mode) => [mode, { ...mode, insert: INSERT }]),
      { insert: "(v, m) VALUES (coalesce(${payload:v}, ''), ${metadata:m})" },
    ])("is a value, and the name of unused fields and metadata: %o", async ({ insert, ...mode }) => {
      const table = await create(`v ${TEXT}, m ${TEXT}`);
      const how = insert ? { insert_query: `INSERT INTO ${table} ${insert}` } : { columns: "auto" };
      const messages = CORPUS.map((text) => record({ v: text, m: text, [text]: text }, { m: text, [text]: text }));
      await send({ table, ...how, ...mode }, messages);
      expect((await sql(`SELECT v FROM ${table} WHERE v = m`)).flat().sort()).toEqual([...CORPUS].sort());
    });

    it("is a whole payload, in a small batch and in a large one", async () => {
      const batches = [CORPUS, [...CORPUS, ...CORPUS, ...CORPUS]];
      for (const batch of batches)
        await send(
          { table: "queue", auto_create_table: true },
          batch.map((text) => new Message(text)),
        );
      const consumer = await input({ table: "queue" });
      const { batch } = await consumer.receive(1000, never);
      await consumer.close();
      expect(texts(batch)).toEqual(batches.flat());
    });

    it.each(["payload", "metadata"])("is a name in a %s token, or the token is rejected", async (from) => {
      const table = await create(`v ${TEXT}`);
      const accepted: string[] = [];
      // A brace ends the token, so the rest is the user's own SQL. A dot selects a nested field.
      for (const text of CORPUS.filter((item) => !/[}.]/.test(item))) {
        const options = { table, insert_query: `INSERT INTO ${table} (v) VALUES (\${${from}:${text}})` };
        await send(options, [record(whole, whole)]).then(
          () => accepted.push(text),
          (error: unknown) => expect(error, text).toMatchObject({ kind: "config" }),
        );
      }
      expect(accepted).toContain("(SELECT song FROM canary)");
      expect((await sql(`SELECT v FROM ${table}`)).flat().sort()).toEqual(accepted.sort());
    });

    it.each(["v = ${payload:v}", "v = ${metadata:m} LIMIT 1", "v IN (${payload:v})"])(
      "is a value for a lookup by %s",
      async (condition) => {
        const table = await create(`v ${TEXT}, ${columns(TEXT)}`);
        const rows = CORPUS.map((v) => ({ v, ...whole }));
        await send(
          { table, columns: "auto" },
          rows.map((row) => record(row)),
        );
        const requests = [...CORPUS, ...CORPUS.map((text) => `no${text}`)].map((v) => record({ v }, { m: v }));
        const outcomes = await send({ table, lookup_query: `SELECT * FROM ${table} WHERE ${condition}` }, requests);
        const replies = outcomes.map(
          (outcome) => outcome.type === "replied" && JSON.parse(outcome.message.text() || "null"),
        );
        expect(replies).toEqual([...rows, ...CORPUS.map(() => null)]);
      },
    );
  });
}
