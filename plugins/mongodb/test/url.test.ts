import type { FieldScheme } from "@mqb/core/plugin";
import { describeError, type InputCapabilities } from "@mqb/sdk";
import { expect, it } from "vitest";
import { formatOf, schema } from "../src/config.ts";
import plugin from "../src/index.ts";
import { parseUrl } from "../src/url.ts";

it("takes the database and the collection from the path of a URI", () => {
  const uri = { scheme: "mongodb", body: "//u:p@a:1,[::1]:2/shop/or%20ders", params: [] };
  expect((plugin.schemes!["mongodb"] as FieldScheme).config(uri, "input")).toEqual({
    url: "mongodb://u:p@a:1,[::1]:2/shop",
    database: "shop",
    collection: "or ders",
  });
});

it.each([
  ["a table", { metadataKeys: [], advances: true }, false, "raw"],
  ["a change stream", { changes: true, advances: true }, false, "raw"],
  ["a snapshot", { extendedJson: true, advances: false, redelivery: "durable" }, false, "raw"],
  ["a broker", { metadataKeys: ["*"], advances: false, redelivery: "durable" }, false, "normal"],
  ["a work queue", { extendedJson: true, advances: true, redelivery: "durable" }, false, "normal"],
  ["dead letters", { changes: true }, true, "normal"],
])("chooses the format of an output URI for %s", (_, input, storesDeadLetters, expected) => {
  const uri = { scheme: "mongodb", body: "//h/shop/orders", params: [] };
  const config = schema.parse((plugin.schemes!["mongodb"] as FieldScheme).config(uri, "output"));
  expect(formatOf(config, { routeInput: input as InputCapabilities, storesDeadLetters })).toBe(expected);
});

it.each(["mongodb://u:s3cret/x@h", "mongodb://u:s3cret?x@h", "mongodb://u:x@s3cret@h", "http://u:s3cret@h"])(
  "rejects %s without revealing the password",
  async (url) => {
    const error = await (async () => parseUrl(url))().catch((cause: unknown) => cause);
    expect(error).toMatchObject({ code: "MQB_INVALID_URL" });
    expect(describeError(error)).not.toContain("s3cret");
  },
);
