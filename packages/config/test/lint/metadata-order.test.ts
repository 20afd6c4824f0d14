import { expect, it } from "vitest";
import { routeLines } from "./support.ts";

const DEDUP = '{deduplication: {store: "memory:", ttl_seconds: 5, key: "${metadata:mqb.id}"}}';
const ID = '{id: "${payload:n}"}';
const lines = (list: string) => routeLines(`input: {memory: {topic: a}, middlewares: [${list}]}`);

it("warns of metadata that is read before it is set", () => {
  expect(lines(`${ID}, ${DEDUP}`)).toEqual([
    expect.stringMatching(
      /^warning MQB_LINT_UNSET .*deduplication\.key: "deduplication" reads the metadata mqb\.id before "id" sets it; .*put "id" below/,
    ),
  ]);
});

it("accepts metadata that is set first or by no middleware", () => {
  expect(lines(`${DEDUP}, ${ID}`)).toEqual([]);
  expect(lines(DEDUP)).toEqual([]);
});
