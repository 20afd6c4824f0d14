import { readFileSync } from "node:fs";
import { beforeEach, describe, expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const read = (name: string): string => readFileSync(`${folder.path}/${name}`, "utf8");
const copy = (...args: string[]) => folder.mqb(["copy", ...args]);

const ADA = '{"id":1,"amount":5,"line1":"a","user":{"name":"Ada","city":"X"}}\n';
const BOB = '{"id":2,"amount":7,"line1":"b","line2":"c","user":{"name":"Bob"}}\n';

beforeEach(() => void folder.write("in.jsonl", ADA + BOB + BOB));

describe("a field that no message has", () => {
  it.each([
    [["out.jsonl", "--filter", "amout > 3"], '"amout" (did you mean "amount"?)'],
    [["out.jsonl", "--filter", "amout IS NULL"], '"amout" (did you mean "amount"?)'],
    [["out.jsonl", "--filter", "city = 'X'"], '"city" (did you mean "user.city"?)'],
    [["out.jsonl", "--filter", "headers.trace = 'a'"], '"headers.trace"'],
    [["out.jsonl", "--fields", "id,Amount"], '"Amount" (did you mean "amount"?)'],
    [["out.jsonl|edit?mask=card"], '"card"'],
    [["out.jsonl|edit?remove=user.nmae"], '"user.nmae" (did you mean "user.name"?)'],
    [["out.jsonl|edit?rename.amout=total"], '"amout"'],
    [["out.jsonl|edit?set.total=${payload:amout}"], '"amout"'],
    [["out.jsonl|transform?mapping.total=amout"], '"amout"'],
  ])("fails %j and keeps the file that it was to overwrite", async (args, name) => {
    folder.write("out.jsonl", "old\n");
    const { code, stderr } = await copy("in.jsonl", ...args, "--overwrite");
    expect([code, read("out.jsonl")]).toEqual([1, "old\n"]);
    expect(stderr).toContain(name);
    expect(stderr).toContain("fields: id, amount, line1, user, user.name, user.city, line2");
  });

  it("fails at the end if rows matched", async () => {
    expect((await copy("in.jsonl", "out.jsonl", "--filter", "customer != 'x'")).code).toBe(1);
  });

  it.each([
    ["occurs in a later batch", ["--filter", "line2 = 'c'", "--batch-size", "1"], BOB + BOB],
    ["is compared with null", ["--filter", "deleted_at IS NULL and id = 1"], ADA],
    ["has a default", ["--filter", "(discount ?? 0) < 1 and id = 1"], ADA],
    ["is allowed", ["--filter", "amout > 3 or id = 1", "--allow-missing-fields"], ADA],
  ])("is no error if it %s", async (_, flags, rows) => {
    expect([(await copy("in.jsonl", "out.jsonl", ...flags)).code, read("out.jsonl")]).toEqual([0, rows]);
  });
});

it.each([
  ["in.jsonl", "out.csv", ["--fields", "user.name,id"], "user.name,id\nAda,1\n"],
  ["in.jsonl|transform?expression={id: id, zip: 1, city: 2}", "out.csv", [], "id,zip,city\n1,1,2\n"],
  ["in.jsonl|transform?mapping.z=line1&mapping.id=id&mapping.a=amount", "out.csv", [], "z,id,a\na,1,5\n"],
  ["in.jsonl|edit?rename.amount=a,b", "out.jsonl", ["--fields", '["a,b"], id'], '{"a,b":5,"id":1}\n'],
  ["in.jsonl", "out.jsonl", ["--fields", "line2,user.city"], '{"line2":null,"user":{"city":"X"}}\n'],
  ["in.jsonl", "out.csv|edit?rename.amount=total", ["--fields", "total,id"], "total,id\n5,1\n"],
  ["in.jsonl", "out.csv|edit?set.file=${metadata:filename}&keep=file", [], "file\nin.jsonl\n"],
  ["in.jsonl", "out.csv|edit?compute.up=upper(line2)&compute.n=id*amount&keep=up,n", [], "up,n\n,5\nC,14\n"],
  ["in.jsonl", "out.csv|edit?set.a=${payload:amount}&compute.b=a*2&keep=a,b", [], "a,b\n5,10\n"],
  ["in.jsonl", "out.csv|edit?set.u=${gen:uuid}&compute.v=u|edit?compute.same=u=v&keep=same", [], "same\ntrue\n"],
  ["in.jsonl", "out.jsonl|edit?set.n=${payload:user.name | json}&keep=n", [], '{"n":"Ada"}\n'],
  ["in.jsonl|flatten", "out.csv", ["--fields", "user_name", "--filter", "user_name = 'Bob'"], "user_name\nBob\n"],
])("copies %s to %s %j", async (source, target, flags, start) => {
  const { code } = await copy(source, target, ...flags);
  expect([code, read(target.split("|")[0]!).slice(0, start.length)]).toEqual([0, start]);
});

it.each(["dedupe", "deduplication?key=id,amount"])("%s needs no other options", async (middleware) => {
  await copy(`in.jsonl|${middleware}`, "out.jsonl");
  expect(read("out.jsonl")).toBe(ADA + BOB);
});

it("a filter on CSV compares booleans and numbers", async () => {
  folder.write("in.csv", "id,paid\n1,true\n2,false\n3,true\n");
  await copy("in.csv", "out.jsonl", "--filter", "id IN (1, 2) AND paid = TRUE");
  expect(read("out.jsonl")).toBe('{"id":"1","paid":"true"}\n');
});

it("a copy that follows stops at a message that it drops", async () => {
  const { code, stderr } = await copy("in.jsonl", "by/${payload:user.city}.jsonl|edit?rename.id=amount", "--follow");
  expect([code, stderr]).toEqual([1, expect.stringContaining("copy did not deliver every row it read")]);
});

it("shows a template in a parameter whose name suggests a secret", async () => {
  const { stderr } = await copy("in.jsonl|uniq?key=${payload:id}", "out.jsonl|retry?key=${payload:id}");
  expect(stderr).not.toContain("***");
});

it("init takes the endpoint from a variable at the start of a URI", async () => {
  const init = (env: Record<string, string>) => folder.mqb(["init", "--from", "$BUS/orders", "--to", "a.jsonl"], env);
  expect(await init({})).toMatchObject({ code: 1, stderr: expect.stringContaining("BUS") });
  expect((await init({ BUS: "memory://shop" })).code).toBe(0);
  expect(read("config.yml")).toMatch(/"memory_shop_orders_to_a_jsonl_\w{6}":\n +from: "\$BUS\/orders"/);
});

it.each([
  ["out/?partition_by=region&extension=jsonl", 'the target names "region"'],
  ["out/?format=csv&partition_by=id,place=user.citi", '"user.citi" (did you mean "user.city"?)'],
  ["out/?format=parquet&partition_time=Amount", '"Amount" (did you mean "amount"?)'],
  ["out/?format=parquet&schema.amout=double", '"amout" (did you mean "amount"?)'],
  ["out.parquet?schema.user.nmae=string", '"user.nmae" (did you mean "user.name"?)'],
  ["out.csv?csv.columns=id,amout", '"amout" (did you mean "amount"?)'],
  ["out.jsonl|edit?epoch.amout=s", '"amout" (did you mean "amount"?)'],
  ["out/${payload:amout}.jsonl", '"amout" (did you mean "amount"?)'],
  ["out.jsonl|edit?set.z={sku}", "write ${payload:sku}"],
  ["out.jsonl|edit?set.z=${field:sku}", "write ${payload:sku}"],
  ["out.jsonl|edit?set.z=now()", "write ${gen:now}"],
  ["out.jsonl|edit?set.z=${now}", "write ${gen:now}"],
  ["out/{table}.jsonl", "${metadata:table}"],
  ["out.jsonl|edit?set.double=${payload:amount}*2", "write compute.double=amount*2"],
  [
    "out.jsonl|edit?rename.amount=a.b&rename.id=a.c",
    "set.a.b=${payload:amount}&set.a.c=${payload:id}&remove=amount,id",
  ],
  ['out.jsonl|edit?set.price={"net":"${payload:amount}"}', "as in set.price.NAME="],
])("fails for the target %s", async (target, text) => {
  expect(await copy("in.jsonl", target)).toMatchObject({ code: 1, stderr: expect.stringContaining(text) });
});

it("reports an unknown partition field only once", async () => {
  const { stderr } = await copy("in.jsonl", "out/?partition_by=region&extension=jsonl");
  expect(stderr.match(/names "region"/g)).toHaveLength(1);
});

it("finds the nested, sparse and oddly named fields that a target names", async () => {
  folder.write(
    "odd.jsonl",
    '{"a.b":1,"tags":[],"items":[{"n":1},{"sku":"x"}],"h":{"at":[1767312000]},"my day":"mon"}\n',
  );
  const schema = encodeURIComponent(JSON.stringify({ "a\\.b": "int8", tags: ["string"], items: [{ sku: "string" }] }));
  const target = `out/?format=parquet&partition_by=my day&partition_time=h.at.0&schema=${schema}`;
  expect(await copy("odd.jsonl", target)).toMatchObject({ code: 0, stderr: expect.not.stringContaining("names") });
});

it("only warns about a declared column that resembles no field", async () => {
  expect(await copy("in.jsonl", 'out.parquet?schema={"items":[{"sku":"string"}]}')).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('the target names "items[*].sku"'),
  });
});
