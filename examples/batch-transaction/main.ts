import { batchEvent, createBridge } from "@mqb/bridge";
import file from "@mqb/file";
import pg from "pg";
import * as z from "zod";

const paymentSchema = z.object({ id: z.int(), account: z.string(), cents: z.int() });

// One connection suffices, because the route handles one batch at a time.
const client = new pg.Client(process.env["POSTGRES_URL"]);
await client.connect();
await client.query(`
  CREATE TEMPORARY TABLE payments (id integer PRIMARY KEY);
  CREATE TEMPORARY TABLE accounts (name text PRIMARY KEY, cents integer CHECK (cents >= 0));
  INSERT INTO accounts VALUES ('ada', 0), ('bob', 0)`);

/** Books a batch in one transaction. The table of ids makes a redelivery harmless. */
const bookPayments = batchEvent(paymentSchema, async (payments) => {
  await client.query("BEGIN");
  try {
    for (const { id, account, cents } of payments) {
      const { rowCount } = await client.query("INSERT INTO payments VALUES ($1) ON CONFLICT DO NOTHING", [id]);
      if (rowCount) await client.query("UPDATE accounts SET cents = cents + $1 WHERE name = $2", [cents, account]);
    }
    await client.query("COMMIT");
  } catch (error) {
    await client.query("ROLLBACK");
    throw error;
  }
  console.log(`committed payments ${payments.map(({ id }) => id).join(", ")}`);
});

const bridge = createBridge({ plugins: [file] });

/** A payment that overdraws its account is dead-lettered, and the rest of its batch is booked. */
const route = bridge.route("payments", {
  input: { file: { path: "payments.jsonl", format: "raw" } },
  handler: bookPayments,
  dead_letter: { file: { path: "out/failed.jsonl" } },
  max_attempts: 3,
  batch_size: 4,
  exit_on_empty: true,
});

await route.start();
const { accounting } = await route.done;
console.log(`dead letters: ${accounting.deadLettered}`);
const { rows } = await client.query<{ name: string; cents: number }>("SELECT * FROM accounts ORDER BY name");
for (const { name, cents } of rows) console.log(`${name}: ${cents}`);
await client.end();
