import { describe, expect, it } from "vitest";
import { loadConfiguration, renderProblem } from "../src/index.ts";

const load = (text: string) => loadConfiguration([{ name: "c.yml", text, format: "yaml" }], {});
const lines = (text: string) => load(text).problems.map((problem) => renderProblem(problem));

const ROUTE = "a:\n  input: {static: x}\n";

describe("a pasted configuration", () => {
  it("is rejected if it contains a second YAML document", () => {
    expect(lines(`${ROUTE}---\nb:\n  input: {static: y}\n`)).toEqual([
      expect.stringMatching(/^c\.yml:3:\d: a second YAML document starts here/),
    ]);
  });

  it("may start with a document marker", () => {
    expect(load(`---\n${ROUTE}`)).toMatchObject({ routes: [{ name: "a" }], problems: [] });
  });

  it("may have a byte-order mark and carriage returns", () => {
    const { routes, problems } = load(`\uFEFF${ROUTE.replaceAll("\n", "\r\n")}`);
    expect(problems).toEqual([]);
    expect(routes).toMatchObject([{ name: "a", config: { input: { static: "x" } } }]);
  });

  it("is rejected with the location of a tab", () => {
    expect(lines("a:\n\tinput: {static: x}\n")).toEqual([expect.stringMatching(/^c\.yml:2:1: not YAML: Tabs/)]);
  });

  it("may define anchors under x- keys", () => {
    const { routes, problems } = load(`x-retry: &retry {max_attempts: 5}\n${ROUTE}  output:\n    r: {<<: *retry}\n`);
    expect(problems).toEqual([]);
    expect(routes).toMatchObject([{ name: "a", config: { output: { r: { max_attempts: 5 } } } }]);
  });
});
