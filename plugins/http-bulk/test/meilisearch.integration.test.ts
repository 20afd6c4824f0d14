import { randomUUID } from "node:crypto";
import { fakeContext, testConnector, texts } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { call, connectorOn, KEY, task, URL_MAIN } from "./meilisearch.ts";
import { CHANGES, input, never, output, probe, readAll, rejection, SWAP } from "./support.ts";

testConnector({ describe, it }, connectorOn(URL_MAIN));

function freshIndex() {
  const index = randomUUID();
  const url = `${URL_MAIN}/indexes/${index}`;
  onTestFinished(() => call<void>("DELETE", url));
  const documents = async () =>
    (await call<{ results: { id: number }[] }>("GET", `${url}/documents`)).results.sort((a, b) => a.id - b.id);
  return { documents, config: { url: URL_MAIN, api_key: KEY, index, primary_key: "id" } };
}

describe("Meilisearch", () => {
  it.each(["running", "stopped"])("skips no document if earlier ones are deleted while it is %s", async (state) => {
    const { config } = freshIndex();
    const url = `${URL_MAIN}/indexes/${config.index}/documents`;
    const documents = Array.from({ length: 10 }, (_, id) => ({ id }));
    await task("POST", url, documents);

    const { openStore } = fakeContext();
    const open = () => input("meilisearch", { ...config, cursor_id: "c", checkpoint_store: "memory:c" }, { openStore });
    let source = await open();
    const first = await source.receive(3, never);
    const received = texts(first.batch);
    await first.commit();

    if (state === "stopped") await source.close();
    await task("POST", `${url}/delete-batch`, [0, 2]);
    if (state === "stopped") source = await open();

    received.push(...(await readAll(source)));
    expect(received.map((text) => JSON.parse(text))).toEqual(documents);
  });

  it("never blames the index for a field name", async () => {
    const { config, documents } = freshIndex();
    const send = await output("meilisearch", config);
    const fields = ['"a\\u0000":1', '"":1', '"a\\ud800":1', '"_geo":1', '"_vectors":1', `"${"x".repeat(600)}":1`];
    const outcomes = await send(...fields.map((field, id) => `{"id":${id},${field}}`), '{"id":9}');
    expect(outcomes).toEqual([...fields.map(() => expect.stringMatching(/accepted|permanent/)), "accepted"]);
    expect(await documents()).toHaveLength(outcomes.filter((outcome) => outcome === "accepted").length);
  });

  it("keeps the omitted columns of rows that swap their keys, also when that is redelivered", async () => {
    const { config, documents } = freshIndex();
    const send = await output("meilisearch", { ...config, apply_changes: true });
    await send(...SWAP.rows, ...SWAP.events.slice(0, 2));
    for (let deliveries = 0; deliveries < 2; deliveries++) {
      expect(await send(...SWAP.events)).toEqual(["accepted", "accepted", "accepted"]);
      expect(await documents()).toEqual(SWAP.documents);
    }
  });

  it("applies change events in order, also when they are redelivered", async () => {
    const { config, documents } = freshIndex();
    const send = await output("meilisearch", { ...config, compression: "gzip", apply_changes: true });
    expect(new Set(await send(...CHANGES.events))).toEqual(new Set(["accepted"]));
    expect(await documents()).toEqual(CHANGES.documents);
    await send(...CHANGES.events.slice(7));
    expect(await documents()).toEqual(CHANGES.documents);
  });

  it("isolates the document that fails a task", async () => {
    const { config, documents } = freshIndex();
    await task("POST", `${URL_MAIN}/indexes`, { uid: config.index, primaryKey: "id" });
    const send = await output("meilisearch", { ...config, primary_key: undefined });
    expect(await send({ id: 1 }, { id: "a b" }, '{\n"id": 2\n}', { title: "no id" })).toEqual([
      "accepted",
      "permanent",
      "accepted",
      "permanent",
    ]);
    expect(await documents()).toEqual([{ id: 1 }, { id: 2 }]);
  });

  it("does not blame the documents for an invalid index name", async () => {
    const send = await output("meilisearch", { url: URL_MAIN, api_key: KEY, index: "a.b" });
    expect(await send({ id: 1 }, { id: 2 })).toEqual(["connection", "connection"]);
  });

  it("names the option for an ambiguous primary key", async () => {
    const config = { ...freshIndex().config, primary_key: undefined };
    expect(await rejection("meilisearch", config, { id: 1, user_id: 2 })).toMatchObject({
      message: expect.stringMatching(/'id' and 'user_id'$/),
      hint: expect.stringContaining("set primary_key"),
    });
  });

  it("is probed by doctor", async () => {
    const { config } = freshIndex();
    expect(await probe("meilisearch", config)).toEqual(["reachable true", "exists true"]);
    expect(await probe("meilisearch", { ...config, api_key: "wrong" })).toEqual(["permissions false"]);
    expect(await probe("meilisearch", { ...config, url: "http://127.0.0.1:1" })).toEqual(["reachable false"]);
  });
});
