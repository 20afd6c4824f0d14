import { expect, it } from "vitest";
import { redactUri } from "../src/redact/uri.ts";

it.each([
  ["https://f.example/api?code=0123456789%3D&key=0123456789&a=1", "https://f.example/api?code=***&key=***&a=1"],
  ["https://f.example/?code=DE&key=${payload:id}|deduplication?key=customer_id", undefined],
  ["sqlite://a.db?table=t&key=customer_id", undefined],
])("masks what a listener withholds, but no option, in %s", (uri, masked) => {
  expect(redactUri(uri)).toBe(masked ?? uri);
});

it.each([
  ["nats://u:first@a:4222,nats://v:second@b", "nats://u:***@a:4222,nats://v:***@b"],
  ["ws://u:first@a/m?token=one,ws://u:second@b/m?token=two", "ws://u:***@a/m?token=***"],
])("masks each login of the list %s", (uri, masked) => {
  expect(redactUri(uri)).toBe(masked);
});
