import { randomUUID } from "node:crypto";
import { AMQPClient } from "@cloudamqp/amqp-client";
import { expect, it, onTestFinished } from "vitest";
import { createShell, recipe, serverUrl } from "./shell.ts";

const command = recipe("connectors/amqp");
const AMQP = serverUrl("RABBITMQ");
const ORDERS = ['{"id":1,"country":"de"}', '{"id":2,"country":"fr"}'];
const options = { timeout: 120_000 };

/** A shell in whose commands the names of queues and exchanges get a unique prefix, and a plain client. */
async function setUp() {
  const id = randomUUID();
  const shell = await createShell({ AMQP });
  await shell.dir.write("orders.jsonl", `${ORDERS.join("\n")}\n`);
  const client = await new AMQPClient(AMQP).connect();
  const channel = await client.channel();
  await channel.confirmSelect();
  const name = (short: string): string => `${id}.${short}`;
  onTestFinished(async () => {
    for (const queue of ["orders", "failed", "history"]) await channel.queueDelete(name(queue));
    await channel.exchangeDelete(name("events"));
    await client.close();
  });
  const own = (text: string): string => text.replace(/(?<=[?&](?:queue|exchange)=)/g, name(""));
  async function take(queue: string) {
    const messages = [];
    for (let one = await channel.basicGet(name(queue)); one; one = await channel.basicGet(name(queue)))
      messages.push(one);
    return messages;
  }
  const bodies = async (queue: string) => (await take(queue)).map((one) => one.bodyToString());
  return { shell, channel, name, own, take, bodies, succeed: (text: string) => shell.succeed(own(command(text))) };
}

it("publishes to a queue with other arguments, and peeks without consuming", options, async () => {
  const { shell, channel, name, own, bodies, succeed } = await setUp();
  await channel.queueDeclare(name("orders"), { durable: true }, { "x-max-length": 10 });
  await shell.succeed(own('mqb copy orders.jsonl "$AMQP?queue=orders"'));
  const { lines, stderr } = await succeed("--peek");
  expect(lines).toEqual(ORDERS);
  expect(stderr.split("\n")[0]).toContain('"redelivered"');
  expect((await shell.succeed(own('mqb copy "$AMQP?queue=orders" - --last 1'))).lines).toEqual(ORDERS.slice(1));
  expect(await bodies("orders")).toEqual(ORDERS);
});

it("saves, restores and moves a quorum queue, which it neither peeks nor reads with --no-resume", options, async () => {
  const { shell, channel, name, own, take, bodies, succeed } = await setUp();
  await channel.queueDeclare(name("orders"));
  await shell.succeed(own('mqb copy orders.jsonl "$AMQP?queue=failed&arguments.x-queue-type=quorum"'));
  await channel.basicPublish("", name("failed"), "text", { headers: { attempt: 3 }, correlationId: "c" });
  const [peek, noResume] = await Promise.all(
    ["--peek", "--drain --no-resume"].map((flags) => shell.run(own(`mqb copy "$AMQP?queue=failed" - ${flags}`))),
  );
  expect(peek).toMatchObject({ code: 1, stdout: "", stderr: expect.stringContaining("it is a quorum queue") });
  expect(noResume).toMatchObject({ code: 1, stdout: "", stderr: expect.stringContaining("--no-resume") });
  const { stderr } = await succeed("file:saved.jsonl --drain");
  expect(stderr.split("\n")[0]).toContain(`removes the messages from queue "${name("failed")}"`);
  await succeed("copy file:saved.jsonl");
  await succeed('failed" "$AMQP?queue=orders"');
  const moved = await take("orders");
  expect(moved.map((one) => one.bodyToString())).toEqual([...ORDERS, "text"]);
  expect(moved[2]!.properties).toMatchObject({ headers: { attempt: 3 }, correlationId: "c" });
  expect(await bodies("failed")).toEqual([]);
});

it("reports that a dump is added to an earlier one", options, async () => {
  const { shell, channel, name, own } = await setUp();
  await channel.queueDeclare(name("orders"));
  const notes = [];
  for (const flags of ["", "", "--append"]) {
    await channel.basicPublish("", name("orders"), "a");
    const { stderr } = await shell.succeed(own(`mqb copy "$AMQP?queue=orders" file:saved.jsonl --drain ${flags}`));
    notes.push(stderr.includes("saved.jsonl is not empty"));
  }
  expect(notes).toEqual([false, true, false]);
});

it("warns of the delivery limit of a quorum queue at the first failure", options, async () => {
  const { shell, channel, name, own } = await setUp();
  await channel.queueDeclare(name("failed"), { durable: true }, { "x-queue-type": "quorum" });
  await channel.basicPublish("", name("failed"), "not JSON");
  expect(await shell.run(own('mqb copy "$AMQP?queue=failed" failed.csv --drain'))).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("after their first delivery; a quorum queue discards"),
  });
});

it("fails if standard output is closed after it has consumed messages, but not in a peek", options, async () => {
  const { shell, channel, name, own } = await setUp();
  await channel.queueDeclare(name("orders"));
  // More than a pipe can buffer, so the copy writes after `head` has ended.
  await Promise.all(Array.from({ length: 2000 }, () => channel.basicPublish("", name("orders"), "x".repeat(1000))));
  const head = (flag: string) =>
    shell.run(own(`{ (mqb copy "$AMQP?queue=orders" - ${flag} --batch-size 10); echo "exit $?" >&2; } | head -n 1`));
  expect((await head("--drain")).stderr).toMatch(/pass --peek .* or pass --consume.*exit 1/s);
  expect((await channel.queueDeclare(name("orders"))).messageCount).toBe(2000);
  expect((await head("--drain --consume")).stderr).toMatch(
    /standard output was closed after [\d,]+ .*--limit N.*exit 1/s,
  );
  expect((await head("--peek")).stderr).toContain("exit 0");
});

it("watches an exchange while a copy publishes to it", options, async () => {
  const { shell, channel, name, own, bodies } = await setUp();
  await channel.exchangeDeclare(name("events"), "topic");
  await channel.queueDeclare(name("orders"));
  await channel.queueBind(name("orders"), name("events"), "orders.de");
  const watcher = shell.start(own('mqb copy "$AMQP?exchange=events&routing_key=orders.*" -'));
  const ping = async () => (await channel.basicPublish(name("events"), "orders.ping", "ping")) && watcher.stdout;
  await expect.poll(ping, { timeout: 60_000 }).toContain("ping");
  await shell.succeed(own('mqb copy orders.jsonl "$AMQP?exchange=events&routing_key=orders.\\${payload:country}"'));
  await expect.poll(() => watcher.stdout, { timeout: 60_000 }).toContain(ORDERS.join("\n"));
  expect(await bodies("orders")).toEqual(ORDERS.slice(0, 1));
});

it("reads a stream queue from its start, and resumes", options, async () => {
  const { shell, channel, name, own } = await setUp();
  await channel.queueDeclare(name("history"), { durable: true }, { "x-queue-type": "stream" });
  for (const order of ORDERS) await channel.basicPublish("", name("history"), order);
  await shell.succeed(own('mqb copy "$AMQP?queue=history" history.jsonl --drain'));
  expect(await shell.dir.read("history.jsonl")).toBe(`${ORDERS.join("\n")}\n`);
  const resume = own(
    `mqb copy "$AMQP?queue=history&stream_offset=1h" 'sqlite:history.db?table=history' --drain --resume`,
  );
  expect((await shell.succeed(resume)).stdout).toContain("copied 2 rows");
  await channel.basicPublish("", name("history"), '{"id":3,"country":"it"}');
  expect((await shell.succeed(resume)).stdout).toContain("copied 1 row");
});

it("fails for a misspelled name and for a message that reaches no queue", options, async () => {
  const { shell, channel, name, own } = await setUp();
  await channel.exchangeDeclare(name("events"), "fanout");
  const failures = {
    'orders.jsonl "$AMQP?queue=orders"': "was not found",
    '"$AMQP?queue=orders" - --consume --wait 1': "was not found",
    'orders.jsonl "$AMQP?exchange=events&subscribe_mode=true"': "no subscriber receives",
    '"$AMQP?exchange=events" - --drain': "stores no messages",
  };
  const expectFailure = async ([args, cause]: [string, string]) =>
    expect(await shell.run(own(`mqb copy ${args}`))).toMatchObject({ code: 1, stderr: expect.stringContaining(cause) });
  await Promise.all(Object.entries(failures).map(expectFailure));
  const other = await channel.connection.channel();
  await expect(other.queueDeclare(name("orders"), { passive: true })).rejects.toThrow("NOT_FOUND");
});

it("sets properties and headers from the rows, and rejects an invalid one", options, async () => {
  const { shell, channel, name, own, take } = await setUp();
  await channel.queueDeclare(name("orders"));
  await shell.dir.write(
    "orders.jsonl",
    '{"id":5,"country":"de"}\n{"id":null,"country":"de"}\n{"id":256,"country":"fr"}\n',
  );
  const { code, stderr } = await shell.run(
    own(
      `mqb copy orders.jsonl "$AMQP?queue=orders"'&priority=\${payload:id}&expiration=60000&message_id=\${payload:country}&headers.country=\${payload:country}'`,
    ),
  );
  expect([code, stderr]).toEqual([1, expect.stringContaining('priority must be an integer from 0 to 255, not "256"')]);
  const common = { expiration: "60000", messageId: "de", headers: { country: "de" } };
  const properties = (await take("orders")).map((one) => one.properties);
  expect(properties).toMatchObject([common, common]);
  expect(properties.map(({ priority }) => priority)).toEqual([5, undefined]);
});

it("restores saved messages to an exchange with their routing keys", options, async () => {
  const { shell, channel, name, own, take } = await setUp();
  await channel.exchangeDeclare(name("events"), "direct");
  await channel.queueDeclare(name("orders"));
  await channel.queueBind(name("orders"), name("events"), "de");
  await channel.basicPublish(name("events"), "de", "a");
  await shell.succeed(own('mqb copy "$AMQP?queue=orders" file:saved.jsonl --drain'));
  await shell.succeed(own('mqb copy file:saved.jsonl "$AMQP?exchange=events" --drain'));
  expect((await take("orders")).map(({ routingKey, properties }) => [routingKey, properties.headers])).toEqual([
    ["de", {}],
  ]);
});

it("moves only the matching messages, and none if a field is misspelled", options, async () => {
  const { shell, channel, name, own, bodies } = await setUp();
  for (const queue of ["orders", "history"]) await channel.queueDeclare(name(queue));
  const others = [ORDERS[1]!, '{"id":3}'];
  for (const body of [others[0]!, ORDERS[0]!, others[1]!]) await channel.basicPublish("", name("orders"), body);
  const misspelled = await shell.run(
    own('mqb copy "$AMQP?queue=orders" "$AMQP?queue=history" --drain --fields nation'),
  );
  expect(misspelled).toMatchObject({ code: 1, stderr: expect.stringContaining("fields: id, country") });
  const size = async () => (await channel.queueDeclare(name("orders"))).messageCount;
  await expect.poll(size, { timeout: 60_000 }).toBe(3);
  await shell.succeed(
    own(
      `mqb copy "$AMQP?queue=orders" "$AMQP?queue=history" --filter "country = 'de' AND meta.routing_key LIKE '%orders'"`,
    ),
  );
  expect(await bodies("history")).toEqual([ORDERS[0]]);
  await expect.poll(size, { timeout: 60_000 }).toBe(2);
  expect(await bodies("orders")).toEqual(others);
});
