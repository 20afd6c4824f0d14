import { PassThrough } from "node:stream";
import { expect, it } from "vitest";
import { classify } from "../src/client/classify.ts";
import { copyIn } from "../src/sink/copy-in.ts";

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

it("no row of a COPY leaves before the server has begun it", () => {
  const connection = { stream: new PassThrough(), query() {} };
  const queries: Record<"submit" | "handleCopyInResponse", (to: unknown) => void>[] = [];
  void copyIn({ query: queries.push.bind(queries) } as never, "COPY t FROM STDIN", [Buffer.from("a\n")]);
  queries[0]!.submit(connection);
  expect(connection.stream.readableLength).toBe(0);
  queries[0]!.handleCopyInResponse(connection);
  expect(String(connection.stream.read())).toBe("d\0\0\0\x06a\nc\0\0\0\x04");
});
