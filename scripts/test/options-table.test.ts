import { describe, expect, it } from "vitest";
import { optionsTable } from "../generate/options-table.mjs";

const object = (properties: object, required: readonly string[] = []) => ({ type: "object", properties, required });
const rows = (schema: object) => optionsTable(schema).trimEnd().split("\n").slice(2);

describe("an options table", () => {
  it("shows the type, default and description of each option", () => {
    const schema = object(
      {
        path: { type: "string", description: "The file", examples: ["a.csv"] },
        size: { type: "integer", minimum: 1, maximum: 9, default: 4, aliases: ["bytes"] },
        password: { type: "string", description: "For the login.", secret: true },
      },
      ["path", "size"],
    );
    expect(rows(schema)).toEqual([
      "| `path` | string | required | The file. Example: `a.csv`. |",
      "| `size` | integer, 1 to 9 | `4` | Also spelled `bytes`. |",
      "| `password` | string |  | For the login. Secret: redacted in all output. |",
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
    expect(
      rows(schema).map((row) =>
        row
          .split("|")
          .slice(1, 3)
          .map((cell) => cell.trim()),
      ),
    ).toEqual([
      ["`one`", "object"],
      ["`one.b`", "boolean"],
      ["`many`", "list of object"],
      ["`many[].b`", "boolean"],
      ["`named`", "map of object"],
      ["`named.*.b`", "boolean"],
      ["`either`", "string or object"],
      ["`either.b`", "boolean"],
    ]);
  });

  it("terminates on a recursive schema", () => {
    const schema = {
      ...object({ next: { $ref: "#" }, other: { $ref: "#/$defs/leaf" } }),
      $defs: { leaf: { const: "x" } },
    };
    expect(rows(schema)).toEqual(["| `next` | object |  |  |", '| `other` | `"x"` |  |  |']);
  });

  it("escapes pipes in cells", () => {
    const schema = object({ a: { enum: ["x|y", "z"], description: "x | y\nor z" } });
    expect(rows(schema)).toEqual(['| `a` | `"x\\|y"`, `"z"` |  | x \\| y or z. |']);
  });

  it("names the short forms of a configuration that need not be an object", () => {
    const schema = {
      anyOf: [{ type: "string", description: "The path alone" }, object({ path: { type: "string" } }, ["path"])],
    };
    expect(optionsTable(schema)).toContain("- string: The path alone.\n- object, with these options\n\n| Option");
  });

  it("does not mention null, which is equivalent to omitting an option", () => {
    expect(
      rows(object({ a: { type: ["integer", "null"] }, b: { anyOf: [{ type: "string" }, { type: "null" }] } })),
    ).toEqual(["| `a` | integer |  |  |", "| `b` | string |  |  |"]);
  });

  it("states that there are no options", () => {
    expect(optionsTable(object({}))).toBe("It takes no options.\n");
    expect(optionsTable({ "x-mqb-endpoint": "input", description: "The source" })).toBe(
      "Type: endpoint. The source.\n",
    );
    expect(optionsTable({ type: "string", description: "The name." })).toBe("Type: string. The name.\n");
  });
});
