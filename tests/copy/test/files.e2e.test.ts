import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { createShell, recipe } from "./shell.ts";

const command = recipe("copy/files");
const ORDERS = "id,customer\n1,Ada\n2,Grace\n3,Ada\n";

it("converts, tails and splits a file", async () => {
  const { dir, succeed } = await createShell();
  const read = (name: string): string => readFileSync(dir.file(name), "utf8");
  writeFileSync(dir.file("orders.csv"), ORDERS);
  writeFileSync(dir.file("rates.csv"), Buffer.from("city;rate\nZürich;2\n", "latin1"));

  await succeed(command("mqb copy orders.csv orders.parquet"));
  const { lines } = await succeed("mqb copy orders.parquet - --last 2");
  expect(lines.map((line) => JSON.parse(line).customer)).toEqual(["Grace", "Ada"]);
  await succeed(command("latin1"));
  expect(read("rates.jsonl")).toBe('{"city":"Zürich","rate":"2"}\n');
  await succeed(command("by-customer"));
  expect(read("by-customer/Ada.csv")).toBe("id,customer\n1,Ada\n3,Ada\n");
  await succeed("mqb copy orders.csv 'parts/?format=csv&roll_rows=2'");
  const parts = readdirSync(dir.file("parts")).filter((name) => name.endsWith(".csv"));
  expect(parts.sort().map((name) => read(`parts/${name}`))).toEqual([
    "id,customer\n1,Ada\n2,Grace\n",
    "id,customer\n3,Ada\n",
  ]);
});

it("reads local conventions", async () => {
  const { dir, succeed } = await createShell();
  writeFileSync(dir.file("export.txt"), "Report\n1|Ada\n");
  await succeed("mqb copy 'export.txt?csv.separator=|&csv.skip=1&csv.header=false' export.csv");
  expect(readFileSync(dir.file("export.csv"), "utf8")).toBe("column1,column2\n1,Ada\n");
  writeFileSync(dir.file("invoices.csv"), "day;total\n03.04.2024;1.234,56\nNA;NULL\n");
  await succeed(
    "mqb copy 'invoices.csv?csv.decimal=,&csv.date_format=DD.MM.YYYY&csv.null_values=NULL,NA' invoices.parquet",
  );
  expect((await succeed("mqb copy invoices.parquet '-?format=tsv'")).lines).toEqual([
    "day\ttotal",
    "2024-04-03\t1234.56",
    "\t",
  ]);
});

it("converts a JSON array to CSV and back", async () => {
  const { dir, succeed } = await createShell();
  const items = [{ name: "Ada" }, { name: "Grace" }];
  writeFileSync(dir.file("items.json"), JSON.stringify(items));

  await succeed("mqb copy items.json items.csv");
  await succeed("mqb copy items.csv items.json.gz");

  expect(JSON.parse(gunzipSync(readFileSync(dir.file("items.json.gz"))).toString())).toEqual(items);
});

it("merges a folder or the matches of a pattern, and writes partitions", async () => {
  const { dir, succeed } = await createShell();
  mkdirSync(dir.file("exports/b"), { recursive: true });
  writeFileSync(dir.file("exports/a.jsonl"), '{"id":1}\n');
  writeFileSync(dir.file("exports/b/c.csv"), "id\n2\n");
  writeFileSync(dir.file("exports/_hidden.csv"), "id\n3\n");
  writeFileSync(dir.file("orders.csv"), ORDERS);

  await succeed("mqb copy exports/ merged.csv");
  expect(readFileSync(dir.file("merged.csv"), "utf8")).toBe("id\n1\n2\n");
  await succeed(command("merged.jsonl"));
  expect(readFileSync(dir.file("merged.jsonl"), "utf8")).toBe('{"id":"2"}\n');
  await succeed(command("lake/"));
  expect(readdirSync(dir.file("lake")).sort()).toEqual(["_mqb", "customer=Ada", "customer=Grace"]);
});

it("gives a Parquet column its declared type", async () => {
  const { dir, succeed } = await createShell();
  writeFileSync(dir.file("orders.csv"), "id,total\n1,9.5\n");

  await succeed(command("schema.total"));
  await succeed("mqb copy orders.parquet orders.jsonl");

  expect(readFileSync(dir.file("orders.jsonl"), "utf8")).toBe('{"id":1,"total":9.50}\n');
});

it("says first that it consumes a queue, and leaves it alone with --peek", async () => {
  const { dir, run, succeed } = await createShell();
  writeFileSync(dir.file("orders.csv"), ORDERS);
  await succeed("mqb copy orders.csv spool:queue");

  const peek = await succeed("mqb copy spool:queue - --peek");
  expect([peek.lines.length, peek.stderr]).toEqual([3, expect.stringMatching(/^copied 3 rows/)]);
  const refused = await run("mqb copy spool:queue - --drain --no-resume");
  expect([refused.code, refused.stdout, refused.stderr]).toEqual([1, "", expect.stringContaining("use --peek")]);
  const filtered = await run("mqb copy spool:queue - --drain --filter 'id == \"1\"'");
  expect([filtered.code, filtered.stdout, filtered.stderr]).toEqual([1, "", expect.stringContaining("add --peek")]);
  for (const target of ["-", "/dev/fd/1", "fanout:?to=-"]) {
    const printed = await run(`mqb copy spool:queue '${target}' --drain`);
    expect([printed.code, printed.stdout, printed.stderr]).toEqual([1, "", expect.stringMatching(/--peek.*--consume/)]);
  }
  const drain = await succeed("mqb copy spool:queue - --drain --consume");
  expect(drain.lines).toEqual(peek.lines);
  expect(drain.stderr).toMatch(/^note: this copy deletes the chunks that it reads\n/);
  expect((await succeed("mqb copy spool:queue - --peek")).lines).toEqual([]);
});

it("keeps a single JSON line of a pipe that has data next to an array", async () => {
  const { dir, succeed } = await createShell();
  const line = '{"sensor":"s1","data":[{"t":1},{"t":2}]}';
  await succeed(`echo '${line}' | mqb copy - out.jsonl`);
  expect(readFileSync(dir.file("out.jsonl"), "utf8")).toBe(`${line}\n`);
});

it("adds a column for a field that appears after the first batch", async () => {
  const { dir, succeed } = await createShell();
  const rows = [
    { id: 1, note: 'a\n"b",é' },
    { id: 2, note: null },
    { id: 3, late: 7 },
    { id: 4, later: { a: 1 } },
  ];
  writeFileSync(dir.file("rows.json"), JSON.stringify(rows));
  await succeed("mqb copy rows.json 'rows.csv?csv.null=NULL' --batch-size 1");
  expect(readFileSync(dir.file("rows.csv"), "utf8")).toBe(
    'id,note,late,later\n1,"a\n""b"",é",NULL,NULL\n2,NULL,NULL,NULL\n3,NULL,7,NULL\n4,NULL,NULL,"{""a"":1}"\n',
  );
  expect(readdirSync(dir.path).filter((name) => name.includes("rows.csv"))).toEqual(["rows.csv"]);
});

it("does not read a target folder that is inside the source folder", async () => {
  const { dir, succeed } = await createShell();
  mkdirSync(dir.file("in"));
  writeFileSync(dir.file("in/orders.csv"), ORDERS);
  const copy = "mqb copy in/ 'in/out/?format=csv'";
  await succeed(copy);
  const repeated = await succeed(copy);
  expect(repeated.stderr).toContain("skipping 1 file(s)");
});

it.each(["in/ out/", "in/orders.csv .", "in/ s3://bucket/backup"])("needs a format for a folder: %s", async (ends) => {
  const { dir, run } = await createShell();
  mkdirSync(dir.file("in"));
  writeFileSync(dir.file("in/orders.csv"), ORDERS);
  expect(await run(`mqb copy ${ends}`)).toMatchObject({ code: 1, stderr: expect.stringMatching(/format=.*rclone/) });
});

describe.each([
  ["a local folder", ""],
  ["an object store", "local-store:"],
])("%s", (_, scheme) => {
  it.each([
    ["lake/?format=jsonl&compression=gzip", "jsonl.gz"],
    ["lake/?extension=jsonl&compression=gzip", "jsonl.gz"],
    ["lake/?extension=jsonl.gz", "jsonl.gz"],
    ["lake.jsonl.gz/", "jsonl.gz"],
    ["lake/?format=ndjson", "ndjson"],
    ["lake/?format=tsv&compression=zstd", "tsv.zst"],
    ["lake/?extension=json&compression=lz4", "json.lz4"],
  ])("%s gets .%s files that can be read back", async (target, extension) => {
    const { dir, succeed } = await createShell();
    const [folder = ""] = target.split("/");
    writeFileSync(dir.file("orders.csv"), ORDERS);

    await succeed(`mqb copy orders.csv '${scheme}${target}'`);
    const names = readdirSync(dir.file(folder)).filter((name) => name !== "_mqb");
    expect(names.map((name) => name.slice(name.indexOf(".") + 1))).toEqual([extension]);

    await succeed(`mqb copy ${scheme}${folder}/ back.csv`);
    expect(await dir.read("back.csv")).toBe(ORDERS);
  });

  it.each([
    ["", 'a,b,dt\n,"",mon\n'],
    ["--route-defaults", "a,b\nnull,\n"],
  ])("has partition fields and empty nulls only with the defaults of a copy: %s", async (flag, expected) => {
    const { dir, succeed } = await createShell();
    mkdirSync(dir.file("lake/dt=mon"), { recursive: true });
    writeFileSync(dir.file("lake/dt=mon/a.jsonl"), '{"a":null,"b":""}\n');

    await succeed(`mqb copy ${scheme}lake/ out.csv --drain ${flag}`.trim());
    expect(await dir.read("out.csv")).toBe(expected);
  });

  it.each(["copy SOURCE out.jsonl", "copy SOURCE out.jsonl --wait 1", "run --no-metrics"])(
    "without files fails mqb %s",
    async (command) => {
      const { dir, run } = await createShell();
      const from = `${scheme}lake/`;
      mkdirSync(dir.file("lake"));
      await dir.write("mqb.yaml", JSON.stringify({ routes: { r: { from, to: "out.jsonl", exit_on_empty: true } } }));

      const result = await run(`mqb ${command.replace("SOURCE", from)}`);
      expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining("no files were found") });
    },
  );
});

it("keeps formulas as text in a CSV file for Excel", async () => {
  const { dir, succeed } = await createShell();
  writeFileSync(dir.file("contacts.jsonl"), '{"note":"=SUM(A1)","phone":"+49 30 123","balance":-5}\n');
  await succeed("mqb copy contacts.jsonl 'contacts.csv?csv.bom=true'");
  expect(readFileSync(dir.file("contacts.csv"), "utf8")).toBe("\uFEFFnote,phone,balance\n'=SUM(A1),'+49 30 123,-5\n");
});

it("appends to a CSV file that has a space after each comma", async () => {
  const { dir, succeed } = await createShell();
  for (const name of ["a.csv", "b.csv"]) writeFileSync(dir.file(name), "id, name\n1, Ada\n");
  await succeed("mqb copy a.csv b.csv --append");
  expect((await succeed("mqb copy b.csv -")).lines).toEqual(Array(2).fill('{"id":"1","name":"Ada"}'));
});
