import { jsonSchemaOf, type MqbError, type Side } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { fieldOf } from "../src/fields/field.ts";
import { suggestOption } from "../src/fields/option-hint.ts";
import { optionsOf } from "../src/fields/similar-options.ts";
import { endpointFromUri } from "../src/index.ts";
import { rejectLiteralMistakes } from "../src/uri/literal-mistakes.ts";
import { routeLines } from "./lint/support.ts";
import { workspaceRegistry } from "./workspace.ts";

const registry = await workspaceRegistry();

function read(uri: string, side: Side): unknown {
  const endpoint = endpointFromUri(uri, side, registry, {});
  rejectLiteralMistakes(endpoint, uri, side, registry);
  return endpoint;
}

function hintOf(uri: string, side: Side): string | undefined {
  try {
    return `accepted: ${JSON.stringify(read(uri, side))}`;
  } catch (error) {
    return (error as MqbError).hint;
  }
}

describe("an unknown parameter", () => {
  it.each<[string, Side, string]>([
    ["a.csv?encodng=latin1", "input", "csv.encoding"],
    ["a.csv?sep=;", "input", "csv.separator"],
    ["a.csv?header=false", "input", "csv.header"],
    ["kafka://h/t?group=g", "input", "group_id"],
    ["kafka://h/t?header.a=1", "output", "headers"],
    ["nats://h/s?since=1h", "input", "start_from"],
    ["mongodb://h/d?query={}", "input", "receive_query"],
    ["clickhouse://h/d?sql=x", "input", "query"],
    ["null:|edit?drop=a", "output", "remove"],
    ["a.csv?seperator=;", "input", "csv.separator"],
    ["postgres://h/d?cursor=id", "input", "cursor_column"],
    ["postgres://h/d?sslmod=require", "input", "sslmode"],
    ["postgres://h/d?pk=id", "output", "key"],
    ["mysql://h/d?cursorColumn=id", "input", "cursor_column"],
    ["postgres-cdc://h/d?table=t", "input", "tables"],
    ["clickhouse://h/d?cursor=id", "input", "cursor_column"],
    ["kafka://h/t?consumer=g", "input", "group_id"],
    ["kafka://h/t?from-beginning", "input", "start_from"],
    ["amqp://h?topic=t", "input", "queue"],
    ["redis://h?durable=g", "input", "group"],
    ["sled:a?table=t", "output", "tree"],
    ["nats://h?topic=t", "output", "subject"],
    ["mqtt://h/t?clientId=c", "input", "client_id"],
    ["http://0.0.0.0:8088/x?max_body=1", "input", "max_body_bytes"],
    ["ws://0.0.0.0:8088/x?origins=s", "input", "allowed_origins"],
    ["null:|retry?attempts=3", "output", "max_attempts"],
    ["null:|edit?renme.price=amount", "output", "rename.price"],
    ["kafka://h/t?heders.trace=1", "output", "headers.trace"],
  ])("%s leads to its option", (uri, side, option) => {
    expect(hintOf(uri, side)).toMatch(new RegExp(`^did you mean "${option}"\\? See \`mqb describe [\\w-]+\`$`));
  });

  it("names both options that contain it", () => {
    expect(hintOf("amqp://h?prefetch=5", "input")).toBe(
      'did you mean "prefetch_count" or "max_prefetch_count"? See `mqb describe amqp`',
    );
  });

  it.each<[string, Side, string]>([
    ["file:a.csv?format=csv&delimiter=;", "input", "write csv.separator=; instead"],
    ["file:a.csv?format=csv&delimiter=%09", "output", "write csv.separator=tab instead"],
    ["postgres://h/d?limit=5", "input", "pass --limit"],
    ["postgres://h/d?db=x", "input", "postgres://HOST/DATABASE"],
    ["postgres://h/d?tls=true", "input", "tls.required=true"],
    ["kafka://h/t?drain=true", "input", "pass --drain"],
    ["kafka://h/t?groupid=g", "output", '"group_id" is similar, but applies only to a source'],
    ["nats://h/t?retries=3", "output", "see `mqb describe retry`"],
    ["null:|transform?rename.price=amount&drop=note", "output", 'the step "edit"'],
    ["null:|rename?a=b", "output", 'the step "edit"'],
    ["null:|drop?a,b", "output", 'the step "edit"'],
    ["a.csv|deduplication?key=id&keep=last", "input", "the first message of each key is kept"],
    ["null:|select?a,b", "output", 'the step "edit"'],
    ["null:|dedup", "output", '"deduplication"'],
    ["a.txt?delimiter=;", "input", "csv.separator"],
    ["postgres://h/d?columns=a,b", "input", "select_columns"],
    ["clickhouse://h/d?columns=a,b", "input", "select_columns"],
    ["ws://h/a?subscribe=[1]", "input", "first_message"],
    ["mongodb://h/d?sort=a", "input", "pipeline="],
    ["kafka://h/t?key_separator=:", "output", "key=FIELD"],
    ["redis://h?dump=true", "input", "MIGRATE"],
    ["in/?whole_files=true", "input", "rclone"],
    ["mongo://h", "output", '"mongodb:"'],
  ])("%s shows the remedy", (uri, side, remedy) => {
    expect(hintOf(uri, side)).toContain(remedy);
  });

  it.each([
    "postgres://h/d?sslmode=require&application_name=a",
    "mysql://h/d?ssl-mode=REQUIRED",
    "sqlite:a.db?mode=rwc",
    "mongodb://h/d?authsource=admin&replicaSet=r&tls=true",
    "redis://h?db=2",
    "amqp://h?heartbeat=5",
    "clickhouse://h/d?max_threads=2",
  ])("of the driver is passed on: %s", (uri) => {
    expect(hintOf(uri, "output")).toContain(`?${uri.split("?")[1]}"`);
  });

  it.each([
    ["postgres://h/d/t?select_columns=a,b&schema=s", '"url":"postgres://h/d","select_columns":"a,b","table":"s.t"'],
  ])("of a database's own tools is understood: %s", (uri, config) => {
    expect(hintOf(uri, "input")).toContain(config);
  });

  it("is rejected by every scheme that is not a web address", () => {
    const schemes = registry.names("scheme").filter((name) => !registry.scheme(name)!.definition.ownParams);
    const bodies: Record<string, string> = { file: "a", arn: "aws:sns:eu-west-1:123456789012:t", sns: "" };
    const hints = schemes.map((name) => [name, hintOf(`${name}:${bodies[name] ?? "//h"}?zzzzzz=1`, "output")] as const);
    const silent = hints.filter(([name, hint]) => !hint?.endsWith(`\`mqb describe ${name}\``));
    expect(silent.map(([name]) => name).sort()).toEqual(["http", "https", "mqtt+ws", "mqtt+wss", "ws", "wss"]);
  });
});

describe("every component", () => {
  const components = (["endpoint", "middleware"] as const).flatMap((kind) =>
    registry.names(kind).map((owner) => {
      const schema = jsonSchemaOf(registry[kind](owner)!.definition.schema) ?? {};
      const shape = fieldOf(schema, schema);
      return { kind, owner, shape, options: optionsOf(shape) };
    }),
  );

  it("suggests each option for its other spellings", () => {
    const missed = components.flatMap(({ owner, shape, options }) =>
      options.flatMap(({ name, side }) => {
        const spellings = [name.replace(/[_.](\w)/g, (_, next) => next.toUpperCase()), name.replaceAll("_", "-")];
        return spellings
          .filter((written) => !options.some((option) => option.name === written))
          .filter((written) => !suggestOption({ name: written, shape, owner, side })?.includes(`"${name}"`))
          .map((written) => `${owner} ${written}`);
      }),
    );
    expect(missed).toEqual([]);
  });

  it("with many options has common ones, and groups only options that exist", () => {
    const faults = components.flatMap(({ kind, owner, shape, options }) => {
      const groups = (shape.annotations["groups"] ?? {}) as Record<string, string>;
      const names = options.map(({ name }) => name);
      const listed = Object.values(groups).flatMap((list) => list.split(" "));
      const isLarge = kind === "endpoint" && names.filter((name) => !name.includes(".")).length > 9;
      return [
        ...(isLarge && !groups["common"] ? [`${owner} has no x-mqb-groups`] : []),
        ...listed
          .filter((name, at) => !names.includes(name) || listed.indexOf(name) < at)
          .map((name) => `${owner} ${name}`),
      ];
    });
    expect(faults).toEqual([]);
  });
});

describe("a placeholder in a destination", () => {
  it.each([
    ["mqtt://h/sensors/{id}/{{ name }}", "${payload:id}"],
    ["mqtt://h/sensors/${id}", "${payload:id}"],
    ["kafka://h/t-{payload.a.b}", "${payload:a.b}"],
    ['kafka://h/${! json("kind") }', "${payload:kind}"],
    ["kafka://h/t?partition_key={id}", "${payload:id}"],
    ["amqp://h?queue={metadata:q}", "${metadata:q}"],
    ["nats://h?subject=a.{{.id}}", "${payload:id}"],
    ["redis://h?stream={user}:events", "for the literal text write %7Buser%7D"],
    ["postgres://h/d?table=t_{tenant}", "${payload:tenant}"],
    ["mongodb://h/d?collection={kind}", "${payload:kind}"],
    ["out/{country}.jsonl", "${payload:country}"],
    ["out-%Y-%m-%d.jsonl", "partition_time"],
    ["s3://b/e/dt={date}/", "partition_time"],
    ["s3://b/e/%Y/%m/%d/?format=parquet", "partition_time"],
    ["null:|deduplication?key={id}&ttl_seconds=1", "${payload:id}"],
    ["null:|dlq?endpoint=file:{id}.jsonl", "${payload:id}"],
  ])("%s is rejected", (uri, remedy) => {
    expect(hintOf(uri, "output")).toContain(remedy);
  });

  it.each<[string, Side]>([
    ["redis://h?stream=%7Buser%7D:events", "output"],
    ["redis://h?stream={user}:events", "input"],
    ["mqtt://u:{pw}@h/a/${payload:id}", "output"],
    ["postgres://u:{pw}@h/d?table=t", "output"],
    ["a.csv?csv.separator=;&delimiter=%7C", "output"],
    ["a.txt?format=raw&delimiter=;", "input"],
    ["out-%25Y.jsonl", "output"],
  ])("%s is accepted", (uri, side) => {
    expect(hintOf(uri, side)).toMatch(/^accepted/);
  });

  it.each([
    ['mqtt: {url: "mqtt://h", topic: "a/{id}"}', /^warning MQB_LINT_PLACEHOLDER .* write \$\{payload:id\}$/],
    ['object_store: {url: "s3://b/dt={date}/"}', /^warning MQB_LINT_PLACEHOLDER .* partition_time/],
    ['redis_streams: {url: "redis://h", stream: "{u}:e"}', /^note MQB_LINT_PLACEHOLDER /],
  ])("does not invalidate a configuration: %s", (output, line) => {
    expect(routeLines(`input: {static: x}, output: {${output}}`)).toEqual([expect.stringMatching(line)]);
  });
});

describe("in a configuration", () => {
  it.each([
    ['sqlx: {url: "sqlite:a.db", table: t, cursor: id}', 'did you mean "cursor_column"? See `mqb describe sqlx`'],
    ["kafka: {url: h, topic: t, from_beginning: true}", 'did you mean "start_from"? See `mqb describe kafka`'],
    ["file: {path: a, csv: {delimiter: x}}", 'did you mean "csv.separator"?'],
    ["static: x, middlewares: [{transform: {rename: {a: b}}}]", "see `mqb describe edit`"],
    ["kafka: {url: h, topic: t, group_id: 0510210600}", 'not the number 0510210600; write "0510210600"'],
    ["kafka: {url: h, topic: t, group_id: 1.10}", 'not the number 1.10; write "1.10"'],
  ])("%s gets a hint", (input, hint) => {
    expect(routeLines(`input: {${input}}`)).toEqual([expect.stringContaining(hint)]);
  });
});
