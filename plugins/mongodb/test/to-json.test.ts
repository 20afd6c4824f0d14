import { BSON } from "mongodb";
import { expect, it } from "vitest";
import { BsonValue } from "../src/to-json.ts";

it("keeps the bytes of a string that is not UTF-8", () => {
  const bytes = Buffer.from(BSON.serialize({ s: "?", valid: "\ufffd" }));
  bytes[bytes.indexOf("?")] = 0xff;
  const json = '{"s":{"$binary":{"base64":"/w==","subType":"00"}},"valid":"\ufffd"}';
  expect(BsonValue.document(bytes).json("relaxed")).toBe(json);
});

it("keeps a date that JavaScript cannot represent", () => {
  const bytes = BSON.serialize({ d: BSON.Long.MAX_VALUE });
  bytes[4] = BSON.BSONType.date;
  expect(BsonValue.document(bytes).json("relaxed")).toBe('{"d":{"$date":{"$numberLong":"9223372036854775807"}}}');
});
