import { describe, expect, it } from "vitest";
import type { EndpointDefinition } from "../../src/contract/definition.ts";
import { MqbError } from "../../src/errors/mqb-error.ts";
import { anything, OUTPUT } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";
import { check, errorsOf } from "./support.ts";

const ref: EndpointDefinition = {
  description: "",
  schema: anything,
  structural: true,
  output: {
    capabilities: (_, { children }) => children[0]!.output!,
    open: () => new FakePublisher(),
  },
  children(name, side, references) {
    const endpoint = references.get(String(name));
    if (endpoint === undefined)
      throw new MqbError("MQB_FAKE_NO_REF", "config", `no endpoint "${name}"`, {
        hint: `available: ${references.names().join(", ")}`,
      });
    return [{ path: String(name), side, endpoint }];
  },
};
const fanout: EndpointDefinition = {
  description: "",
  schema: anything,
  output: {
    capabilities: (_, { children }) => ({
      ...OUTPUT,
      idempotent: children.every((one) => one.output?.idempotent) && { key: ["id"] },
    }),
    open: () => new FakePublisher(),
  },
  children: (legs) => (legs as unknown[]).map((endpoint, i) => ({ path: `[${i}]`, side: "output", endpoint })),
};
const endpoints = { ref, fanout };

describe("a reference", () => {
  it("resolves to the endpoint and its capabilities", () => {
    const { plan } = check({ output: { ref: "a" } }, { endpoints, references: { a: { file: { path: "f" } } } });
    expect(plan?.output.output).toEqual(OUTPUT);
    expect(plan?.output.children.map((child) => child.type)).toEqual(["file"]);
  });

  it("to an unknown name is reported at its path with the known names", () => {
    expect(errorsOf({ output: { ref: "b" } }, { endpoints, references: { a: {} } })).toEqual([
      'MQB_FAKE_NO_REF output.ref: no endpoint "b" (available: a)',
    ]);
  });

  it("reports problems of the referenced endpoint", () => {
    expect(errorsOf({ output: { ref: "a" } }, { endpoints, references: { a: { file: {} } } })).toEqual([
      'MISSING output.ref.a.file.path: "file" needs the field "path"',
    ]);
  });

  it("to itself is rejected with the cycle", () => {
    expect(errorsOf({ output: { ref: "a" } }, { endpoints, references: { a: { ref: "a" } } })).toEqual([
      'CYCLE output.ref.a.ref.a: the endpoint refers to itself: ref "a" -> ref "a" (remove the circular reference)',
    ]);
  });

  it("in a cycle of several endpoints is rejected with the cycle", () => {
    const references = { a: { fanout: [{ ref: "b" }] }, b: { ref: "c", middlewares: [] }, c: { ref: "a" } };
    expect(errorsOf({ output: { ref: "a" } }, { endpoints, references })).toEqual([
      expect.stringContaining('the endpoint refers to itself: ref "a" -> fanout -> ref "b" -> ref "c" -> ref "a" ('),
    ]);
  });

  it("in an infinite chain is rejected", () => {
    const endless = {
      ...ref,
      children: (name: unknown) => [{ path: "x", side: "output" as const, endpoint: { ref: name } }],
    };
    expect(errorsOf({ output: { ref: "a" } }, { endpoints: { ref: endless } })[0]).toContain("CYCLE");
  });

  it("may be used twice", () => {
    const a = { file: { path: "f" } };
    expect(
      errorsOf({ output: { fanout: [{ ref: "a" }, { ref: "a" }, a, a] } }, { endpoints, references: { a } }),
    ).toEqual([]);
  });
});
