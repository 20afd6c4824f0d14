import { createHmac } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { httpStub } from "@mqb/testkit";
import { expect, it } from "vitest";
import { createShell, recipe, type Shell } from "./shell.ts";

const editing = recipe("routes/steps/transform");
const failures = recipe("routes/failures");

const A = { id: 1, price: 200, quantity: 2, country: "DE", items: [{ sku: "a" }, { sku: "b" }] };
const B = { id: 2, price: 5, quantity: 1, country: "FR", items: [{ sku: "c" }] };

async function shellWithFiles(variables?: Record<string, string>): Promise<Shell> {
  const shell = await createShell(variables);
  const write = (name: string, text: string) => writeFile(join(shell.dir.path, name), text);
  await write("products.csv", "id,name,price,note\n1,tea,4,old\n");
  await write("invoices.csv", "id,day\n1,03.04.2024\n");
  await write("customers.jsonl", '{"email":"abc","card":"12345678"}\n');
  await write("orders.jsonl", [A, B, B].map((order) => `${JSON.stringify(order)}\n`).join(""));
  return shell;
}

async function rowsOf({ dir }: Shell, name: string): Promise<unknown[]> {
  const lines = (await readFile(join(dir.path, name), "utf8")).trimEnd().split("\n");
  return lines.map((line) => JSON.parse(line));
}

/** The command that writes each file. The guide has the one for `renamed.jsonl`. */
const COMMANDS: Readonly<Record<string, string>> = {
  "names.csv": "mqb copy products.csv 'names.csv|edit?keep=name,id'",
  "tagged.jsonl": "mqb copy products.csv 'tagged.jsonl|edit?set.source=shop&set.loaded_at=${gen:now}'",
  "priced.jsonl": "mqb copy products.csv 'priced.jsonl|edit?compute.gross=price*1.5&compute.id=number(id)'",
  "shared.jsonl":
    "mqb copy customers.jsonl 'shared.jsonl|edit?hash=email&hash_key=${HASH_KEY}&mask=card&mask_keep_last=4'",
  "flat.csv": "mqb copy 'customers.jsonl|flatten' flat.csv",
  "items.jsonl": "mqb copy orders.jsonl 'items.jsonl|split?path=items'",
  "names.jsonl": "mqb copy products.csv 'names.jsonl|transform?mapping.id=id&mapping.title=name'",
  "totals.jsonl": "mqb copy orders.jsonl 'totals.jsonl|transform?expression={id: id, total: price * quantity}'",
  "dated.jsonl": `mqb copy invoices.csv 'dated.jsonl|transform?expression=merge([%24root, {day: parseDate(day, "DD.MM.YYYY").format("YYYY-MM-DD")}])'`,
  "large.jsonl": "mqb copy orders.jsonl large.jsonl --filter 'price > 100'",
  "german.jsonl": `mqb copy orders.jsonl 'german.jsonl|filter?country == "DE"'`,
  "unique.jsonl": "mqb copy 'orders.jsonl|deduplication?key=id' unique.jsonl",
};
const commandFor = (name: string): string => COMMANDS[name] ?? editing(name);

const HMAC_OF_ABC = createHmac("sha256", "pepper").update("abc").digest("hex");

it.each<[string, unknown[]]>([
  ["renamed.jsonl", [{ id: "1", name: "tea", amount: "4" }]],
  [
    "tagged.jsonl",
    [
      {
        id: "1",
        name: "tea",
        price: "4",
        note: "old",
        source: "shop",
        loaded_at: expect.stringMatching(/^\d{4}-.*Z$/),
      },
    ],
  ],
  ["priced.jsonl", [{ id: 1, name: "tea", price: "4", note: "old", gross: 6 }]],
  ["shared.jsonl", [{ email: HMAC_OF_ABC, card: "****5678" }]],
  ["names.jsonl", [{ id: "1", title: "tea" }]],
  ["totals.jsonl", [A, B, B].map(({ id, price, quantity }) => ({ id, total: price * quantity }))],
  ["dated.jsonl", [{ id: "1", day: "2024-04-03" }]],
  ["items.jsonl", [A, B, B].flatMap(({ items }) => items)],
  ["large.jsonl", [A]],
  ["german.jsonl", [A]],
  ["unique.jsonl", [A, B]],
])("writes %s", async (name, rows) => {
  const shell = await shellWithFiles({ HASH_KEY: "pepper" });
  await shell.succeed(commandFor(name));
  expect(await rowsOf(shell, name)).toEqual(rows);
});

it.each([
  ["names.csv", "name,id\ntea,1\n"],
  ["flat.csv", "id,address_city\n1,Rome\n"],
])("writes %s", async (name, text) => {
  const shell = await shellWithFiles();
  await shell.dir.write("customers.jsonl", '{"id":1,"address":{"city":"Rome"}}\n');
  await shell.succeed(commandFor(name));
  expect(await shell.dir.read(name)).toBe(text);
});

it.each([
  {
    command: () => 'mqb copy orders.jsonl "$API/orders|dlq?endpoint=file:rejected.jsonl"'.replace("rejected", "failed"),
    statuses: [400],
    attempts: 1,
    kept: true,
  },
  { command: () => failures("failed.jsonl"), statuses: [503, 503], attempts: 2, kept: true },
  {
    command: () => 'mqb copy orders.jsonl "$API/orders|retry?max_attempts=5"',
    statuses: [503],
    attempts: 2,
    kept: false,
  },
  {
    command: () => 'mqb copy orders.jsonl "$API/orders|limiter?messages_per_second=50"',
    statuses: [],
    attempts: 1,
    kept: false,
  },
])("posts the orders after the statuses $statuses", async ({ command, statuses, attempts, kept }) => {
  const isFirst = (request: { text: string }): boolean => JSON.parse(request.text).id === A.id;
  await using api = await httpStub((request) => ({ status: (isFirst(request) && statuses.shift()) || 200 }));
  const shell = await shellWithFiles({ API: api.url });
  await shell.succeed(command());
  expect(api.requests.filter(isFirst)).toHaveLength(attempts);
  expect(api.requests.filter((request) => !isFirst(request))).toHaveLength(2);
  if (kept) expect(await rowsOf(shell, "failed.jsonl")).toMatchObject([{ payload: JSON.stringify(A) }]);
});
