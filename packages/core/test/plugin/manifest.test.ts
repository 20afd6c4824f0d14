import { describe, expect, it } from "vitest";
import { readManifest } from "../../src/plugin/manifest.ts";

describe("the manifest of a package", () => {
  it("lists what the plugin provides", () => {
    const mqb = {
      apiVersion: 2,
      endpoints: ["kafka"],
      schemes: ["kafka"],
      services: ["expressions"],
      schema: "./dist/schema.json",
    };
    expect(readManifest({ name: "@mqb/kafka", mqb }, "@mqb/kafka")).toEqual({
      ...mqb,
      middlewares: [],
      shared: [],
      stores: [],
    });
  });

  it("is absent if the package is not a plugin", () => {
    expect(readManifest({ name: "left-pad" }, "left-pad")).toBeUndefined();
    expect(readManifest(undefined, "x")).toBeUndefined();
    expect(readManifest([], "x")).toBeUndefined();
  });

  it.each([
    [[], "it must be an object"],
    [{ apiVersion: 2, endpoints: "kafka" }, '"endpoints" must be a list of names'],
    [{ apiVersion: 2, stores: [1] }, '"stores" must be a list of names'],
    [{ apiVersion: 2, schema: true }, '"schema" must be a path'],
  ])("%j is rejected", (mqb, reason) => {
    expect(() => readManifest({ mqb }, "p")).toThrow(
      expect.objectContaining({
        code: "MQB_CORE_BAD_MANIFEST",
        kind: "config",
        message: `the "mqb" field in the package.json of p is not usable: ${reason}`,
      }),
    );
  });

  it.each([[{}], [{ apiVersion: 1 }], [{ apiVersion: 3 }], [{ apiVersion: "2" }]])(
    "%j has an unsupported API version",
    (mqb) => {
      expect(() => readManifest({ mqb }, "p")).toThrow(expect.objectContaining({ code: "MQB_CORE_API_VERSION" }));
    },
  );
});
