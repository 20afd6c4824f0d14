import { formatPath } from "@mqb/core";
import { describe, expect, it } from "vitest";
import { checkConfiguration, listValues, loadConfiguration, renderProblem } from "../src/index.ts";
import { workspaceRegistry } from "./workspace.ts";

const registry = await workspaceRegistry();
const ENVIRONMENT = { KEY: "correcthorse", EP: "file", ROUTE: "orders" };

function inspect(text: string) {
  const configuration = loadConfiguration([{ name: "c.yml", text, format: "yaml" }], ENVIRONMENT);
  const checked = checkConfiguration(configuration, registry, { concurrency: 1, batch_size: 1024 });
  return {
    messages: checked.problems.map((item) => renderProblem(item)).join("\n"),
    paths: checked.problems.map(({ path }) => formatPath(path)),
    values: listValues(configuration, checked).map(({ path, value }) => `${formatPath(path)}: ${value}`),
  };
}

const output = (endpoint: string) => `routes: {r: {input: {memory: {topic: a}}, output: ${endpoint}}}`;

describe("a substituted key is shown as its variable reference", () => {
  it.each([
    ["an unknown field", output('{file: {path: out, "${KEY}": 5}}'), "routes.r.output.file.${KEY}"],
    ["an unknown endpoint", output('{"${KEY}": {path: out}}'), "routes.r.output.${KEY}"],
    ["a part of a key", output('{file: {path: out, "my-${KEY}": 5}}'), "routes.r.output.file.my-${KEY}"],
    ["a default", output('{file: {path: out, "${UNSET:-correcthorse}": 5}}'), "routes.r.output.file.${UNSET:-…}"],
    ["a key that is written twice", output('{file: {path: out, "${KEY}": 5, correcthorse: 6}}'), undefined],
    [
      "an error below it",
      output('{switch: {metadata_key: k, cases: {"${KEY}": {file: {pth: out}}}}}'),
      "routes.r.output.switch.cases.${KEY}.file.pth",
    ],
  ])("%s", (_, text, path) => {
    const { messages, paths, values } = inspect(text);
    const written = text.includes(", correcthorse:");
    if (path !== undefined) expect(paths).toContain(path);
    // A key that also appears literally is not secret.
    if (!written) expect(`${messages}\n${values.join("\n")}`).not.toContain("correcthorse");
    expect(messages).not.toBe("");
  });

  it("in the values of the configuration too", () => {
    const { values } = inspect(output('{switch: {metadata_key: k, cases: {"${KEY}": {memory: {topic: b}}}}}'));
    expect(values).toContain("routes.r.output.switch.cases.${KEY}.memory.topic: b");
  });
});

it("route and endpoint names are shown even if they come from variables", () => {
  const { values, paths } = inspect('routes: {"${ROUTE}": {input: {"${EP}": {pth: a}}}}');
  expect(paths).toContain("routes.orders.input.file.pth");
  expect(values).toContain("routes.orders.input.file.delete: false");
});
