/** Mistakes whose error must name the cause, and a remedy that works. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { createShell } from "./shell.ts";

describe("a placeholder in the host of a target", () => {
  const HOST = "user:s3cr3t-pw@${payload:host}";
  const TARGETS = [
    ...["http", "https", "ws", "nats", "mqtt", "kafka", "elasticsearch"].map((scheme) => `${scheme}://${HOST}/orders`),
    ...["postgres", "mysql", "clickhouse"].map((scheme) => `${scheme}://${HOST}/shop?table=t`),
    `mongodb://${HOST}/shop?collection=c`,
    `amqp://${HOST}?queue=q`,
    `redis://${HOST}?stream=s`,
    "grpc://${payload:host}:50051",
    "s3://${payload:bucket}/orders/",
    "https://${metadata:tenant}.example/orders",
    "http://api.example:${payload:port}/orders",
  ];

  it("is reported as not allowed by every connector, in both forms", async () => {
    const shell = await createShell();
    const long = { input: { file: { path: "in.jsonl" } }, output: { http: { url: TARGETS[0] } } };
    const routes = [long, ...TARGETS.map((to) => ({ from: "in.jsonl", to }))];
    await shell.dir.write("mqb.yaml", JSON.stringify({ routes: { ...routes } }, null, 1));

    const { stdout, stderr } = await shell.run("mqb check");
    const errors = (stdout + stderr).split("\n").filter((line) => line.startsWith("error["));
    expect(errors).toEqual(routes.map(() => expect.stringContaining("a placeholder is not allowed in the host")));
    expect(stdout + stderr).not.toContain("s3cr3t");
  });
});

it.each([
  [
    "an array, as after weak_join",
    "[1,2]",
    { transform: { mapping: { rows: "$" } } },
    "{ mapping: { rows: $ } }",
    "rows",
  ],
  ["a string", '"ab"', { edit: { wrap: "text" } }, "edit: { wrap: text }", "text"],
])("an expression on %s names the step that it needs", async (_, payload, step, remedy, field) => {
  const shell = await createShell();
  await shell.dir.write("in.txt", `${payload}\n`);
  const run = async (steps: object[]) => {
    const route = {
      from: "in.txt?format=raw",
      steps: [...steps, { transform: { expression: `{ ok: len(${field}) > 0 }` } }],
      to: "out.jsonl",
    };
    await shell.dir.write("mqb.yaml", JSON.stringify({ routes: { r: route } }));
    return await shell.run("mqb run --drain");
  };

  const { stdout, stderr } = await run([]);
  expect(stdout + stderr).toContain(remedy);
  expect(await run([step])).toMatchObject({ code: 0 });
  expect(readFileSync(join(shell.dir.path, "out.jsonl"), "utf8")).toBe('{"ok":true}\n');
});
