import { Message } from "@mqb/core";
import { httpStub, testMiddleware } from "@mqb/testkit";
import { afterAll, describe, it } from "vitest";
import plugin from "../src/index.ts";

const registry = await httpStub(() => ({ json: { schemaType: "JSON", schema: "{}" } }));
afterAll(() => registry[Symbol.asyncDispose]());

testMiddleware(
  { describe, it },
  {
    plugin,
    middleware: "schema_registry",
    config: (side: string) => ({ url: registry.url, proxy: "none", ...(side === "output" && { schema_id: 1 }) }),
    message: (n, side) => new Message(`${side === "input" ? "\0\0\0\0\x01" : ""}{"n":${n}}`),
    transforms: true,
    inspectsMessages: true,
  },
);
