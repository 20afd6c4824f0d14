import { expect, it } from "vitest";
import { classify } from "../src/client/classify.ts";

it.each([
  ["42P05", 'prepared statement "mqb_1" already exists'],
  ["26000", 'prepared statement "mqb_1" does not exist'],
  ["08P01", "unsupported startup parameter: options"],
])("%s, is blamed on the pooler and not on a row", (code, message) => {
  expect(classify(Object.assign(new Error(message), { code }), "it")).toMatchObject({
    code: "MQB_POSTGRES_POOLER",
    kind: "config",
  });
});
