/** A field that a step or statement names, and that the data spells in another way. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { eventually } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { sqliteDatabase } from "./databases.ts";
import { createShell } from "./shell.ts";

async function shellWith(files: Record<string, string>) {
  const shell = await createShell();
  mkdirSync(shell.dir.file("in"));
  const write = (name: string, text: string) => writeFileSync(shell.dir.file(name), text);
  for (const [name, text] of Object.entries(files)) write(name, text);
  const route = (settings: object): string => {
    write("r.json", JSON.stringify({ routes: { r: settings } }));
    return "mqb run -c r.json";
  };
  return { ...shell, write, route, read: (name: string) => readFileSync(shell.dir.file(name), "utf8") };
}

const HIDING = [{ hash: "email", hash_key: "K" }, { mask: "email" }, { remove: "email" }];

describe("a route", () => {
  it.each(HIDING)("with %j rejects a message that spells the field in another way, and goes on", async (edit) => {
    const lines = ['{"Email":"a@x"}', '{" email ":"b@x"}', '{"id":3}', '{"id":4,"email":"d@x"}', ""];
    const { run, route, read } = await shellWith({ "in.jsonl": lines.join("\n") });
    const result = await run(
      `${route({ from: "in.jsonl", steps: [{ edit }], to: "-", dead_letter: "d.jsonl" })} --drain`,
    );
    expect(result.lines.map((line) => JSON.parse(line).id)).toEqual([3, 4]);
    expect(result.stdout).not.toContain("@");
    expect(read("d.jsonl").match(/spells that field/g)).toHaveLength(2);
  });

  it.each([[{ filter: "amuont > 1" }], [{ edit: { keep: "amuont" } }]])(
    "with %j does not start on a CSV file",
    async (step) => {
      const { run, route } = await shellWith({ "in.csv": "id,amount\n1,5\n" });
      const result = await run(`${route({ from: "in.csv", steps: [step], to: "-" })} --drain`);
      expect(result).toMatchObject({ code: 1, stdout: "", stderr: expect.stringContaining('did you mean "amount"') });
    },
  );

  it.each([
    ["in.csv", "id,amount\n1,5\n", "amuont", 'did you mean "amount"'],
    ["in.jsonl", '{"id":1,"Amount":5}\n', "amount", "spells that field"],
  ])("stores no NULL for a wrong name in insert_query: %s", async (from, text, name, message) => {
    const { run, route, dir } = await shellWith({ [from]: text });
    const database = sqliteDatabase(dir.file("t.db"));
    await database.run("CREATE TABLE t (id, amount)");
    const to = {
      uri: "sqlite://t.db",
      table: "t",
      insert_query: `INSERT INTO t VALUES (\${payload:id}, \${payload:${name}})`,
    };
    expect((await run(`${route({ from, to })} --drain`)).stderr).toContain(message);
    expect(await database.run("SELECT * FROM t")).toEqual([]);
  });
});

describe("the CSV files of a folder", () => {
  const FIRST = { "in/1.csv": "id,email\n1,ada@x\n" };

  it.each(["id,Email", "ID, email ", "id,EMAIL"])("have the same columns if one has the header %j", async (header) => {
    const { succeed } = await shellWith({ ...FIRST, "in/2.csv": `${header}\n2,tom@x\n` });
    expect((await succeed("mqb copy 'in/*.csv' '-|edit?mask=email'")).lines).toEqual([
      '{"id":"1","email":"*****"}',
      '{"id":"2","email":"*****"}',
    ]);
    expect((await succeed(`mqb copy in/ - --filter 'email == "tom@x"'`)).lines).toEqual(['{"id":"2","email":"tom@x"}']);
  });

  it("keep the first spelling in a route that resumes", async () => {
    const { succeed, route, write, read } = await shellWith(FIRST);
    const command = `${route({ from: "in/*.csv", to: "out.jsonl" })} --drain`;
    await succeed(command);
    write("in/2.csv", "id,Email\n2,tom@x\n");
    await succeed(command);
    expect(read("out.jsonl")).toBe('{"id":"1","email":"ada@x"}\n{"id":"2","email":"tom@x"}\n');
  });

  it("stop a copy if one has another name for a named column, until a step renames it", async () => {
    const { run, succeed } = await shellWith({ ...FIRST, "in/2.csv": "id,e-mail\n2,tom@x\n" });
    const result = await run("mqb copy in/ '-|edit?mask=email'");
    expect(result).toMatchObject({
      code: 1,
      stdout: "",
      stderr: expect.stringMatching(/2\.csv lacks.*rename\.e-mail=email/s),
    });
    const { lines } = await succeed("mqb copy in/ '-|edit?rename.e-mail=email|edit?mask=email'");
    expect(lines).toEqual(['{"id":"1","email":"*****"}', '{"id":"2","email":"*****"}']);
  });

  it("are masked below a title", async () => {
    const { succeed } = await shellWith({ ...FIRST, "in/2.csv": "Report,\nid,email\n2,tom@x\n" });
    const { lines } = await succeed("mqb copy in/ '-|edit?mask=email'");
    expect(lines).toEqual(['{"id":"1","email":"*****"}', '{"id":"2","email":"*****"}']);
  });

  it.each([
    ["b,tom@x\nc,eve@x\n", "", "make the header the first line"],
    ["2,tom@x\n3,eve@x\n", '{"id":"1","email":"*****"}\n', "in/2.csv: line 1 looks like a record"],
  ])("stop a copy before one that starts without its header: %j", async (text, stdout, reason) => {
    const { run } = await shellWith({ ...FIRST, "in/2.csv": text });
    const result = await run("mqb copy in/ '-|edit?mask=email'");
    expect(result).toMatchObject({ code: 1, stdout, stderr: expect.stringContaining(reason) });
    expect(result.stderr).not.toContain("@");
  });

  it("may be from before a named column was added", async () => {
    const { succeed } = await shellWith({ ...FIRST, "in/0.csv": "id\n0\n" });
    expect((await succeed("mqb copy in/ '-|edit?mask=email'")).lines).toEqual([
      '{"id":"0"}',
      '{"id":"1","email":"*****"}',
    ]);
  });

  it("are checked as they arrive in a followed folder", async () => {
    const { start, route, write } = await shellWith(FIRST);
    const running = start(route({ from: "in/*.csv", steps: [{ edit: { mask: "email" } }], to: "-" }));
    await eventually(() => running.stdout.includes('"1"'), "the first file");
    write("in/2.csv", "id,Email\n2,tom@x\n");
    await eventually(() => running.stdout.includes('"2"'), "the second file");
    write("in/3.csv", "id,contact\n3,eve@x\n");
    await eventually(() => running.stderr.includes("3.csv lacks"), "the error");
    expect(running.stdout).not.toContain("@");
  });
});

describe("hash", () => {
  it.each(["", "&hash_key="])("is refused without a key: %j", async (key) => {
    const { run } = await shellWith({ "in.jsonl": '{"phone":"abc"}\n' });
    const result = await run(`mqb copy in.jsonl '-|edit?hash=phone${key}'`);
    expect(result).toMatchObject({ code: 1, stdout: "", stderr: expect.stringContaining("hash_key") });
  });

  it("is plain SHA-256 with hash_key=false", async () => {
    const { succeed } = await shellWith({ "in.jsonl": '{"phone":"abc","ok":false}\n' });
    expect((await succeed("mqb copy in.jsonl '-|edit?hash=phone&hash_key=false'")).lines).toEqual([
      '{"phone":"ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad","ok":false}',
    ]);
  });
});
