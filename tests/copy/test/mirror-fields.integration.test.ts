import { describe, expect, it } from "vitest";
import { postgresDatabase, sqliteDatabase } from "./databases.ts";
import { createShell } from "./shell.ts";

const source = await postgresDatabase();
await source.run(`
  CREATE TABLE accounts (id int PRIMARY KEY, doc jsonb); INSERT INTO accounts VALUES (1, '{"plan": "free"}');
  CREATE TABLE users (id int PRIMARY KEY, secret text, profile jsonb); INSERT INTO users VALUES (1, 'x', '{"age": 7}')`);

describe("a mirror that overwrites prepared tables", () => {
  async function setUp() {
    const shell = await createShell();
    const target = sqliteDatabase(shell.dir.file("t.db"));
    await target.run(`CREATE TABLE accounts (id int PRIMARY KEY, doc text); INSERT INTO accounts (id) VALUES (9);
      CREATE TABLE users (id int PRIMARY KEY, secret text, profile text); INSERT INTO users (id) VALUES (9)`);
    const from = `${source.url.replace(":", "-cdc:")}?tables=public.*`;
    const command = (steps: string): string => `mqb copy '${from}' '${target.url}|${steps}' --overwrite`;
    const ids = () => target.run("SELECT id FROM accounts UNION ALL SELECT id FROM users");
    return { ...shell, command, ids };
  }

  it.each(["filter?misspelled == 1", "filter?doc.misspelled == 1", "edit?remove=misspelled"])(
    "keeps their rows if no row has the field of %s, also in a second attempt",
    async (steps) => {
      const { run, command, ids } = await setUp();
      for (const mode of ["--drain", "--follow"]) {
        const result = await run(`${command(steps)} ${mode}`);
        expect(await ids()).toEqual(["9", "9"]);
        expect(result).toMatchObject({ code: 1, stderr: expect.stringMatching(/names "(doc\.)?misspelled"/) });
      }
    },
  );

  it("accepts fields that only the last table has", async () => {
    const { succeed, command, ids } = await setUp();
    await succeed(`${command("edit?remove=secret,profile.age")} --drain`);
    expect(await ids()).toEqual(["1", "1"]);
  });
});
