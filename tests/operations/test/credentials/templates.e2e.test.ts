import { httpStub } from "@mqb/testkit";
import { expect, it } from "vitest";
import { createWorkspace } from "./workspace.ts";

const SECRET = "a${payload:id}b$${gen:uuid}c${env:HOME}d${header:x}e${unclosed";
const edit = { set: { s: "${file:secret}/${payload:id}" } };

async function drain(name: string, route: object) {
  const { folder, run } = await createWorkspace();
  await folder.write("secret", SECRET);
  await folder.write("config.yml", JSON.stringify({ routes: { [name]: route } }));
  const results = [
    await run(["run", "--drain", "--no-metrics"]),
    await run(["config", "show"]),
    await run(["explain"]),
  ];
  expect(results.map(({ output }) => output).join()).not.toContain("unclosed");
  return { folder, ...results[0]! };
}

it.each([
  ["step", { from: "in.jsonl", steps: [{ edit }], to: "out.jsonl" }],
  ["encryption", { from: "in.jsonl", to: `out.jsonl|edit?set=${JSON.stringify(edit.set)}` }],
  [
    "long",
    {
      input: { file: { path: "in.jsonl", format: "raw" } },
      output: { file: { path: "out.jsonl", format: "raw" }, middlewares: [{ edit }] },
    },
  ],
])("the route %s does not evaluate the templates in a secret file", async (name, route) => {
  const { folder, code, output } = await drain(name, route);
  expect(code, output).toBe(0);
  expect(JSON.parse(await folder.read("out.jsonl"))).toEqual({ id: 1, s: `${SECRET}/1` });
});

it("an HTTP server receives a secret in a path, a query and a header as it is", async () => {
  await using server = await httpStub(() => ({}));
  const to = `${server.url}/\${file:secret}/\${payload:id}?q=\${file:secret}&bearer_token=\${file:secret}`;
  const { code, output } = await drain("r", { from: "in.jsonl", to });
  expect(code, output).toBe(0);

  const { path, headers } = server.requests[0]!;
  const { pathname, searchParams } = new URL(path, server.url);
  expect([decodeURIComponent(pathname), searchParams.get("q")]).toEqual([`/${SECRET}/1`, SECRET]);
  expect(headers.authorization).toBe(`Bearer ${SECRET}`);
});

it.each([
  ["${file:secret}", undefined],
  ["public", "root"],
])("an HTTP output with ?k=%s forwards a sender's Sudo header as %s", async (value, sudo) => {
  await using server = await httpStub(() => ({}));
  const { folder, run } = await createWorkspace();
  await folder.write("secret", "q8Zr/Tk2+Lm9xW==");
  const route = {
    input: { file: { path: "in.jsonl" } },
    output: { http: { url: `${server.url}/hook?k=${value}` } },
  };
  await folder.write("in.jsonl", `${JSON.stringify({ message_id: "1", payload: "{}", metadata: { sudo: "root" } })}\n`);
  await folder.write("config.yml", JSON.stringify({ routes: { r: route } }));

  const { code, output } = await run(["run", "--drain", "--no-metrics"]);
  expect(code, output).toBe(0);
  expect(server.requests[0]!.headers["sudo"]).toBe(sudo);
});
