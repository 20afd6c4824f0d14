import http from "@mqb/http";
import { expect, it } from "vitest";
import { downloadSchema } from "../src/config.ts";

it.each(Object.keys(downloadSchema.shape))("@mqb/http takes the option %s out of a source URL", (option) => {
  // Servers use some of the names too. These values show that the option is meant.
  const value = { proxy: "none", body: "[]" }[option] ?? "{}";
  const uri = { scheme: "http", body: "//host/items", rawQuery: `${option}=${value}`, params: [] };

  expect(http.schemes?.["http"]?.rewrite?.(uri, "input").params).toEqual([
    ["url", "http://host/items"],
    [option, value],
  ]);
});
