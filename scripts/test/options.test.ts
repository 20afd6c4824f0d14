import { describe, expect, it } from "vitest";
import { describeForms, optionList, optionsOf } from "../generate/options.mjs";

const object = (properties: object, required: readonly string[] = []) => ({ type: "object", properties, required });
const lines = (schema: object) => optionList(optionsOf(schema)).split("\n");

describe("a list of options", () => {
  it("shows the type, default and description of each option", () => {
    const schema = object(
      {
        path: { type: "string", description: "The\nfile", examples: ["a.csv"] },
        size: { type: "integer", minimum: 1, maximum: 9, default: 4, aliases: ["bytes"] },
        ratio: { type: "number", exclusiveMinimum: 0, maximum: 1 },
        wait_ms: { type: "integer", minimum: 1, maximum: 2 ** 31 - 1 },
        password: { type: "string", description: "For the login.", secret: true },
        group: { type: "string", "x-mqb-side": "input" },
        key: { type: "string", "x-mqb-side": "output", default: "id" },
      },
      ["path", "size"],
    );
    expect(lines(schema)).toEqual([
      "- **`path`** *(string; required)* The file. Example: `a.csv`.",
      "- **`size`** *(integer 1–9; default `4`)* Also called `bytes`.",
      "- **`ratio`** *(number >0, ≤1)*",
      "- **`wait_ms`** *(integer ≥1)*",
      "- **`password`** *(string; secret)* For the login.",
      "- **`group`** *(string; source only)*",
      '- **`key`** *(string; target only; default `"id"`)*',
    ]);
  });

  it("lists nested options of objects, arrays, maps and unions by path", () => {
    const inner = object({ b: { type: "boolean" } });
    const schema = object({
      one: inner,
      many: { type: "array", items: inner },
      named: { type: "object", additionalProperties: inner },
      either: { anyOf: [{ type: "string" }, inner] },
    });
    expect(lines(schema)).toEqual([
      "- **`one`** *(object)*",
      "  - **`one.b`** *(boolean)*",
      "- **`many`** *(list of object)*",
      "  - **`many[].b`** *(boolean)*",
      "- **`named`** *(map of object)*",
      "  - **`named.*.b`** *(boolean)*",
      "- **`either`** *(string or object)*",
      "  - **`either.b`** *(boolean)*",
    ]);
  });

  it("terminates on a recursive schema", () => {
    const schema = {
      ...object({ next: { $ref: "#" }, other: { $ref: "#/$defs/leaf" } }),
      $defs: { leaf: { const: "x" } },
    };
    expect(lines(schema)).toEqual(["- **`next`** *(object)*", '- **`other`** *(`"x"`)*']);
  });

  it("does not mention null, which is equivalent to omitting an option", () => {
    const schema = object({ a: { type: ["integer", "null"] }, b: { anyOf: [{ type: "string" }, { type: "null" }] } });
    expect(lines(schema)).toEqual(["- **`a`** *(integer)*", "- **`b`** *(string)*"]);
  });

  it("names the short forms of a configuration that need not be an object", () => {
    const schema = {
      anyOf: [{ type: "string", description: "The path alone" }, object({ path: { type: "string" } }, ["path"])],
    };
    expect(describeForms(schema)).toBe("Shorthand: string. The path alone.");
  });

  it("states that there are no options", () => {
    expect(describeForms(object({}))).toBe("It takes no options.");
    expect(describeForms({ "x-mqb-endpoint": "input", description: "The source" })).toBe("Type: endpoint. The source.");
    expect(describeForms({ type: "string", description: "The name." })).toBe("Type: string. The name.");
  });
});
