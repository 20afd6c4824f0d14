import { fakeContext } from "@mqb/testkit";
import type { SqlxConfig } from "../src/options/config.ts";
import type { SqlDatabase } from "../src/contract/database.ts";
import { openInput } from "../src/source/open-input.ts";
import { quoteIdentifier } from "../src/options/table-name.ts";

/** Opens a source on a database that has only the given methods. */
export async function openFake(methods: Partial<SqlDatabase>, config: Partial<SqlxConfig>, draining: boolean) {
  const queue = { columns: [{ name: "id" }, { name: "payload" }, { name: "locked_until" }] };
  const schemaDialect = async () => ({ quote: quoteIdentifier });
  const database = {
    close: async () => {},
    describe: async () => queue,
    traits: async () => undefined,
    schemaDialect,
    ...methods,
  };
  const driver = { dialect: { name: "postgres" }, target: () => "postgres://h/d", connect: async () => database };
  const context = fakeContext({ service: () => driver as never, drain: draining ? {} : undefined });
  const consumer = await openInput({ url: "postgres://h/d", table: "t", ...config } as SqlxConfig, context);
  return { consumer, clock: context.clock, log: context.log };
}
