import { Message } from "@mqb/core/plugin";
import { testConnector } from "@mqb/testkit";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { lockServer } from "../../../scripts/testing/server-control.ts";
import { connectorOn, kinds } from "./connectors.ts";
import { read, send } from "./endpoints.ts";
import { freshDatabase, SPARE, sql } from "./server.ts";

/** Tests that stop the server or change its global settings, on a dedicated server. */
const spare = lockServer("mariadb-spare");

describe("a server that is stopped and killed", () => {
  for (const kind of kinds.slice(0, 2)) {
    const named = (title: string, body: () => void) => describe(`${title}, ${kind.name}`, body);
    testConnector({ describe: named, it }, { ...connectorOn(SPARE, kind, spare), subset: "restart" });
  }
});

/** SQL injection attempts. */
const CORPUS = [
  "O'Brien",
  "'); DROP TABLE victim;--",
  "\\'; DROP TABLE victim;-- ",
  "\\",
  "\\\\'",
  '"; DROP TABLE victim;--',
  "`; DROP TABLE victim;--",
  "${payload:other}",
  "x\u0000\u0001\u001a\n; DROP TABLE victim;#",
  "/*! DROP TABLE victim */ -- ; %s ? :name",
  "\u00bf' OR 1=1 -- ",
  "0x27 OR 1=1",
];

describe.each(["", "ANSI_QUOTES,NO_BACKSLASH_ESCAPES", "ORACLE"])(
  "text that looks like SQL, with sql_mode %j",
  (mode) => {
    let url: string;
    let database: Awaited<ReturnType<typeof freshDatabase>>;
    beforeAll(async () => {
      database = await freshDatabase(SPARE);
      url = database.url;
      await sql("CREATE TABLE victim (a INT)", url);
      await sql(`SET GLOBAL sql_mode = '${mode}'`, SPARE);
    });
    afterAll(async () => {
      await sql("SET GLOBAL sql_mode = DEFAULT", SPARE);
      await database.drop();
    });

    it.each([
      ["a statement", { insert_query: "INSERT INTO injected (v, m) VALUES (${payload:v}, ${metadata:m})" }],
      ["columns", { columns: "auto" }],
    ])("is a value for %s", async (_, options) => {
      await sql("DROP TABLE IF EXISTS injected; CREATE TABLE injected (v TEXT, m TEXT)", url);
      const messages = CORPUS.map(
        (text) => new Message(JSON.stringify({ v: text, m: text, [text]: text }), new Map([["m", text]])),
      );
      expect(await send({ url, table: "injected", ...options }, messages)).toEqual(new Map());
      expect((await sql("SELECT v FROM injected WHERE v = m", url)).flat().sort()).toEqual([...CORPUS].sort());
      expect(await sql("SELECT COUNT(*) FROM victim", url)).toEqual([["0"]]);
    });

    it("is a value for the position of a cursor, and for the payload of a queue", async () => {
      await sql("DROP TABLE IF EXISTS seen; CREATE TABLE seen (v VARCHAR(99) COLLATE utf8mb4_bin PRIMARY KEY)", url);
      await send(
        { url, table: "seen", columns: "auto" },
        CORPUS.map((v) => JSON.stringify({ v })),
      );
      const input = { url, table: "seen", cursor_column: "v", cursor_id: "'); DROP TABLE victim;--" };
      const found = await read(input, 1);
      expect(found.map((text) => (JSON.parse(text) as { v: string }).v).sort()).toEqual([...CORPUS].sort());
      expect(await send({ url, table: "q", auto_create_table: true }, CORPUS)).toEqual(new Map());
      expect((await sql("SELECT payload FROM q ORDER BY id", url)).flat()).toEqual(CORPUS);
      expect(await sql("SELECT COUNT(*) FROM victim", url)).toEqual([["0"]]);
    });
  },
);
