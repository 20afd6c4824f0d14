import { expect, it } from "vitest";
import { createDatabase, createTopic } from "./servers.ts";
import { drain, fixture, recorded } from "./support.ts";

it("creates the tables of a Debezium topic and makes them equal to the source, but never a reserved one", async () => {
  const [source, target, topic] = await Promise.all([createDatabase(), createDatabase(), createTopic()]);
  await source.query(fixture("schema.sql"));
  await source.change();
  const records = recorded();
  const hostile = { ...records[0]!, value: records[0]!.value!.replace('"table":"accounts"', '"table":"mqb_state"') };
  await topic.write([...records, hostile]);
  const input = { kafka: topic.input, middlewares: [{ debezium: {} }] };
  const { error, warnings } = await drain({ input, output: { sqlx: { url: target.url } }, batch_size: 1000 });
  expect(error).toContain("the name is reserved");
  expect(warnings.join()).not.toContain("tombstones");
  expect(await target.rows()).toEqual(await source.rows());
  const definitions = `SELECT attname || ' ' || format_type(atttypid, atttypmod) FROM pg_attribute
    WHERE attrelid = 'kinds'::regclass AND attname IN ('id', 'price', 'amount', 'token', 'bytes', 'day', 'instant', 'span', 'prices')
    UNION ALL SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'p' AND conrelid = 'accounts'::regclass`;
  expect(await target.query(definitions)).toEqual(await source.query(definitions));
});
