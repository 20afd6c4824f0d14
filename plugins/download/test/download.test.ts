import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { gzipSync } from "node:zlib";
import { createBridge, createRegistry } from "@mqb/core";
import { describeError, systemClock } from "@mqb/sdk";
import {
  CollectingPublisher,
  eventually,
  fakeContext,
  fakePlugin,
  httpStub,
  recordingLogger,
  type StubResponse,
} from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
// The endpoint loads it on demand, which must not count against the startup timeout.
import "../src/reader.ts";
import plugin, { type DownloadOptions } from "../src/index.ts";

/** A server for the responses that `httpStub` cannot send, such as an interrupted one. */
async function stub(listener: RequestListener): Promise<AsyncDisposable & { readonly url: string }> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

/** Runs a route to its end, and returns the payloads and the error with its hint. */
async function download(config: DownloadOptions): Promise<{ rows: string[]; error?: string }> {
  const publisher = new CollectingPublisher();
  const registry = createRegistry([plugin, fakePlugin({ sink: { publisher } })]);
  const route = createBridge({ registry, log: recordingLogger() }).route("r", {
    input: { download: config },
    output: { sink: {} },
  } as never);
  await route.start().catch(() => {});
  const { outcome, error } = await route.done;
  const rows = publisher.messages.map((message) => message.text());
  if (outcome === "completed") return { rows };
  const hints = [];
  for (let link: unknown = error; link instanceof Error; link = link.cause)
    hints.push((link as { hint?: string }).hint);
  return { rows, error: `${describeError(error)} ${hints.join(" ")}` };
}

async function from(path: string, response: StubResponse, options: Partial<DownloadOptions> = {}) {
  await using server = await httpStub(() => response);
  return await download({ url: server.url + path, ...options });
}

const typed = (type: string, body: string | Uint8Array, headers = {}) => ({
  body,
  headers: { "content-type": type, ...headers },
});
const ROWS = ['{"a":"1"}', '{"a":"2"}'];
const CSV = "a\n1\n2\n";

describe("a download", () => {
  it.each<[string, StubResponse]>([
    ["/a.csv", typed("application/octet-stream", CSV)],
    ["/a.CSV.gz?v=1", typed("application/gzip", gzipSync(CSV))],
    ["/a.csv.gz", typed("text/plain", gzipSync(gzipSync(CSV)), { "content-encoding": "gzip" })],
    ["/export", typed("text/csv; charset=utf-8", CSV)],
    ["/export?format=csv", typed("text/plain", CSV)],
    ["/get.php", typed("application/octet-stream", CSV, { "content-disposition": 'attachment; filename="a.tsv"' })],
    ["/a.jsonl", typed("text/plain", ROWS.join("\n"))],
    ["/lines", typed("application/json", ROWS.join("\n"))],
    ["/raw", typed("text/plain", `\uFEFF[\n ${ROWS.join(",\n ")}\n]`)],
    ["/api.php", typed("text/html", `{"data":[${ROWS}]}`)],
  ])("recognizes the format of %s", async (path, response) => {
    expect(await from(path, response)).toEqual({ rows: ROWS });
  });

  it("decodes the declared charset, and keeps the digits of numbers", async () => {
    const latin1 = typed("text/csv; charset=ISO-8859-1", Buffer.from("a;b\né;2\n", "latin1"));
    expect((await from("/x", latin1)).rows).toEqual(['{"a":"é","b":"2"}']);
    const row = '{"n":12345678901234567890,"d":1.10}';
    expect((await from("/x", { body: `{"data":[${row}]}` })).rows).toEqual([row]);
  });

  it.each<[string, StubResponse, RegExp]>([
    ["/a.csv", { status: 404, body: "no" }, /HTTP 404/],
    ["/a.csv", { status: 401, body: "no" }, /HTTP 401.*bearer_token/],
    ["/a.csv", typed("text/plain", "\n<!DOCTYPE html><html>"), /HTML or XML/],
    ["/a.csv", typed("text/html", "Please log in"), /web page/],
    ["/a.csv", typed("application/json", '{"message":"expired"}'), /JSON, not csv/],
    ["/a.csv.gz", { body: gzipSync(CSV).subarray(0, 12) }, /gzip/],
    ["/a.json", { body: '[{"a":' }, /ends unexpectedly/],
    ["/x", typed("text/plain", CSV), /#format=csv/],
    ["/x", { json: { ok: false, error: "invalid_auth" } }, /invalid_auth/],
    ["/x", { json: { users: [{ a: 1 }], groups: [{ b: 1 }] } }, /records_at=\/users or records_at=\/groups/],
    ["/x", { json: { company: "x", staff: [{ a: 1 }] } }, /records_at=\/staff/],
    ["/x", { json: { job_id: 1, results: [{ a: 1 }] } }, /records_at=\/results/],
    ["/x", { json: { data: { a: {} }, next: "/x?p=2" } }, /records_at=/],
    ["/x", { status: 302, headers: { location: "/x" }, body: "" }, /redirects more than/],
  ])("of %s fails without a row: %#", async (path, response, error) => {
    expect(await from(path, response)).toEqual({ rows: [], error: expect.stringMatching(error) });
  });

  it.each([
    [{ id: 7, items: [{ sku: "a" }] }],
    [{ orderId: 7, items: [{ sku: "a" }], total: 12 }],
    [{ id: 7, pages: 300, done: false, authors: [{ name: "a" }] }],
    [{ name: "x", tags: ["a"], count: 5 }],
  ])("keeps the entity %j as one record", async (json) => {
    expect(await from("/x", { json })).toEqual({ rows: [JSON.stringify(json)] });
  });

  it("continues an interrupted response only if the file is unchanged", async () => {
    const rows = Array.from({ length: 20_000 }, (_, n) => `{"n":${n}}`);
    const body = Buffer.from(rows.join("\n"));
    await using server = await stub(({ url, headers }, response) => {
      const start = Number(/\d+/.exec(headers.range ?? "0")![0]);
      if (start > 0 && url === "/same.jsonl" && headers["if-range"] === '"1"') {
        const range = `bytes ${start}-${body.length - 1}/${body.length}`;
        return void response.writeHead(206, { "content-range": range }).end(body.subarray(start));
      }
      response.writeHead(200, { "content-length": body.length, ...(url !== "/plain.jsonl" && { etag: '"1"' }) });
      response.write(body.subarray(0, 99_999), () => setTimeout(() => response.socket?.end(), 50));
    });
    expect(await download({ url: `${server.url}/same.jsonl` })).toEqual({ rows });
    for (const name of ["changed", "plain"]) {
      const result = await download({ url: `${server.url}/${name}.jsonl` });
      expect(result.error).toMatch(/ended after \d+ bytes/);
      expect(result.rows).toEqual(rows.slice(0, result.rows.length));
    }
  });

  it("sends its query unchanged, and its credentials only to its own origin", async () => {
    await using other = await httpStub(() => ({ body: CSV }));
    const query = "?sig=a+b%2Fc%3d&x='1'&&flag";
    await using own = await httpStub(({ path }) => {
      const location = path.startsWith("/a") ? "/b" : `${other.url}/c.csv${query}`;
      return { status: 302, headers: { location }, body: "" };
    });
    const url = `${own.url.replace("//", "//u:p@")}/a${query}`;
    expect(await download({ url, custom_headers: { "X-Key": "k" } })).toEqual({ rows: ROWS });
    const seen = [...own.requests, ...other.requests].map(({ path, headers }) => [
      path,
      headers.authorization,
      headers["x-key"],
    ]);
    expect(seen).toEqual([
      [`/a${query}`, "Basic dTpw", "k"],
      ["/b", "Basic dTpw", "k"],
      [`/c.csv${query}`, undefined, undefined],
    ]);
  });
});

const ALL = [1, 2, 3, 4, 5].map((id) => ({ id }));
const EXPECTED = ALL.map((row) => JSON.stringify(row));

/** Returns the response for the two records from `at` on. */
type Api = (items: typeof ALL, at: number, more: boolean, url: string) => StubResponse;

/** Serves pages of two records. `param` is a page number if its name starts with `p` and is not a token. */
async function paged(param: string, api: Api, options: Partial<DownloadOptions> = {}, query = "") {
  await using server = await httpStub(({ path }): StubResponse => {
    const value = new URL(path, server.url).searchParams.get(param);
    const at = /^p(?:age)?$/.test(param) ? (Number(value ?? 1) - 1) * 2 : Number(value?.replace("t", "") ?? 0);
    return api(ALL.slice(at, at + 2), at, at + 2 < ALL.length, `${server.url}/x`);
  });
  return await download({ url: `${server.url}/x${query}`, ...options });
}

describe("a paged API", () => {
  it.each<[string, string, Api]>([
    [
      "GitHub",
      "o",
      (json, at, more, url) => ({ json, headers: more ? { link: `<${url}?o=${at + 2}>; rel="next"` } : {} }),
    ],
    [
      "Django",
      "o",
      (results, at, more, url) => ({ json: { count: 5, next: more ? `${url}?o=${at + 2}` : null, results } }),
    ],
    [
      "OData",
      "o",
      (value, at, more, url) => ({ json: { value, ...(more && { "@odata.nextLink": `${url}?o=${at + 2}` }) } }),
    ],
    [
      "HAL",
      "o",
      (books, at, more) => ({
        json: { _embedded: { books }, _links: more ? { next: { href: `/x?o=${at + 2}` } } : {} },
      }),
    ],
    [
      "OGC",
      "o",
      (features, at, more) => ({ json: { features, links: more ? [{ rel: "next", href: `?o=${at + 2}` }] : [] } }),
    ],
    ["Stripe", "starting_after", (data, _, has_more) => ({ json: { object: "list", data, has_more } })],
    [
      "Slack",
      "cursor",
      (members, at, more) => ({
        json: { ok: true, members, response_metadata: { next_cursor: more ? `t${at + 2}` : "" } },
      }),
    ],
    ["Google", "pageToken", (files, at, more) => ({ json: { files, ...(more && { nextPageToken: `t${at + 2}` }) } })],
    ["Airtable", "offset", (records, at, more) => ({ json: { records, ...(more && { offset: `t${at + 2}` }) } })],
    ["Jira", "startAt", (issues, startAt) => ({ json: { expand: "x", startAt, maxResults: 2, total: 5, issues } })],
    ["GitLab", "page", (json, at, more) => ({ json, headers: { "x-next-page": more ? `${at / 2 + 2}` : "" } })],
    [
      "Kubernetes",
      "continue",
      (items, at, more) => ({ json: { metadata: { continue: more ? `t${at + 2}` : "" }, items } }),
    ],
    [
      "Pipedrive",
      "start",
      (data, start, more) => ({
        json: { data, pagination: { start, more_items_in_collection: more, ...(more && { next_start: start + 2 }) } },
      }),
    ],
    [
      "Intercom",
      "starting_after",
      (data, at, more) => ({ json: { data, pages: more ? { next: { starting_after: `t${at + 2}` } } : {} } }),
    ],
    [
      "S3",
      "continuationToken",
      (value, at, more) => ({
        json: { value, ...(more ? { NextContinuationToken: `t${at + 2}` } : { nextSyncToken: "s" }) },
      }),
    ],
    [
      "relative links",
      "o",
      (data, at, more) => ({ json: { data, next_update: "soon", next: more ? `x?o=${at + 2}` : null } }),
    ],
    ["Notion", "start_cursor", (results, at, more) => ({ json: { results, next_cursor: more ? `t${at + 2}` : null } })],
    ["Zoom", "next_page_token", (users, at, more) => ({ json: { users, next_page_token: more ? `t${at + 2}` : "" } })],
    [
      "Twitter",
      "pagination_token",
      (data, at, more) => ({ json: { data, meta: more ? { next_token: `t${at + 2}` } : {} } }),
    ],
    ["OpenAI", "after", (data, at, has_more) => ({ json: { object: "list", data, last_id: at + 2, has_more } })],
    [
      "an id as the cursor",
      "id",
      (items, at, more) => ({ json: { items, next: more ? `/x?id=${at + 2}` : null, last_id: 1 } }),
    ],
    ["X-Total-Count", "page", (json) => ({ json, headers: { "x-total-count": "5" } })],
    [
      "X-Pagination",
      "page",
      (json, at) => ({ json, headers: { "x-pagination": `{"CurrentPage":${at / 2 + 1},"TotalPages":3}` } }),
    ],
    ["a page count in a header", "page", (json) => ({ json, headers: { "pagination-page-count": "3" } })],
    [
      "a URL in a header",
      "o",
      (json, at, more, url) => ({ json, headers: more ? { "x-next-page": `${url}?o=${at + 2}` } : {} }),
    ],
    ["a named total", "offset", (users) => ({ json: { users, total_users: 5 } })],
    ["a flag in a string", "offset", (data, _, more) => ({ json: { data, has_more: String(more) } })],
    ["a remainder", "skip", (data, at) => ({ json: { data, remaining: Math.max(0, 3 - at) } })],
    ["full pages", "page", (data, at) => ({ json: { data, page: at / 2 + 1, per_page: 2 } })],
    ["skip and limit", "skip", (products, skip) => ({ json: { products, total: 5, skip, limit: 2 } })],
    ["page numbers", "page", (data, at) => ({ json: { data, meta: { current_page: at / 2 + 1, last_page: 3 } } })],
  ])("in the style of %s is read completely", async (_name, param, api) => {
    expect(await paged(param, api)).toEqual({ rows: EXPECTED });
  });

  it.each<[string, Api, Partial<DownloadOptions>]>([
    ["p", (json) => ({ json, headers: { "x-total-count": "5" } }), { page_param: "p" }],
    ["p", (data, _, has_more) => ({ json: { data, has_more } }), { page_param: "p" }],
    ["from", (data) => ({ json: { data, total: 5 } }), { offset_param: "from" }],
    ["since", (data, _, hasMore) => ({ json: { data, hasMore } }), { cursor_param: "since", cursor_field: "id" }],
    ["c", (data, at, more) => ({ json: { data, next_cursor: more ? `t${at + 2}` : null } }), { cursor_param: "c" }],
    [
      "c",
      (json, at, more) => ({ json, headers: more ? { "x-next-cursor": `t${at + 2}` } : {} }),
      { cursor_param: "c" },
    ],
    [
      "c",
      (Items, at, more) => ({ json: { Items, LastEvaluatedKey: { k: more ? at + 2 : null } } }),
      { cursor_param: "c", cursor_at: "/LastEvaluatedKey/k" },
    ],
    ["c", (data, at, more) => ({ json: { data, more, k: at + 2 } }), { cursor_param: "c", cursor_at: "/k" }],
  ])(
    "with the unknown parameter %s fails without a row, and is read with the suggested option: %#",
    async (param, api, options) => {
      expect(await paged(param, api)).toEqual({ rows: [], error: expect.stringContaining(Object.keys(options)[0]!) });
      expect(await paged(param, api, options)).toEqual({ rows: EXPECTED });
      expect(await paged(param, api, { max_pages: 1 })).toEqual({ rows: EXPECTED.slice(0, 2) });
    },
  );

  it.each(["scroll_token", "resumeKey", "next_id", "pageMarker", "paging/handle", "meta/cursors/forward"])(
    "with the unknown cursor %s fails with the options that read it",
    async (path) => {
      const api: Api = (items, at, more) => {
        const cursor = path
          .split("/")
          .reduceRight<unknown>((value, key) => ({ [key]: value }), more ? `t${at + 2}` : null);
        return { json: { items, ...(cursor as object) } };
      };
      const options = `cursor_param=NAME&cursor_at=/${path} `;
      expect(await paged("c", api)).toEqual({ rows: [], error: expect.stringContaining(options) });
      expect(await paged("c", api, { cursor_param: "c", cursor_at: `/${path}` })).toEqual({ rows: EXPECTED });
    },
  );

  it.each([
    [{ token_type: "x", sync_token: "s", previous_cursor: "p" }],
    [{ paging: { sort: "name", page: 1, page_size: 50 } }],
    [{ last_id: 5, total: 5 }],
  ])("is not suspected because of %j", async (fields) => {
    expect(await from("/x", { json: { data: ALL, ...fields } })).toEqual({ rows: EXPECTED });
  });

  it.each<[string, (body: string) => string | undefined]>([
    [
      '{"query":"query($c: String) { repo { issues(first: 2, after: $c) { id } } }"}',
      (body) => JSON.parse(body).variables?.c,
    ],
    [
      '{"query":"{ repo { issues(first: 2) { id } } }"}',
      (body) => /\(after: "(\d+)", first/.exec(JSON.parse(body).query)?.[1],
    ],
    ['{"filter":"open"}', (body) => JSON.parse(body).after],
  ])("gets its cursor in the body %s", async (body, cursorOf) => {
    await using server = await httpStub(({ text }) => {
      const at = Number(cursorOf(text) ?? 0);
      const issues = { nodes: ALL.slice(at, at + 2), pageInfo: { hasNextPage: at < 4, endCursor: `${at + 2}` } };
      return { json: { data: { repo: { issues } } } };
    });
    expect(await download({ url: server.url, body })).toEqual({ rows: EXPECTED });
    expect(server.requests).toHaveLength(3);
  });

  it("returns a continuation header to the server", async () => {
    await using server = await httpStub(({ headers }) => {
      const at = Number(headers["x-continuation-token"] ?? 0);
      return { json: ALL.slice(at, at + 2), headers: at < 4 ? { "x-continuation-token": `${at + 2}` } : {} };
    });
    expect(await download({ url: server.url })).toEqual({ rows: EXPECTED });
  });

  it("loses no page if they are numbered from 0", async () => {
    const api: Api = (_, at) => ({ json: ALL.slice(2 * at, 2 * at + 2) });
    expect(await paged("n", api, { page_param: "n" })).toEqual({ rows: EXPECTED });
  });

  it("starts at the page in its URL", async () => {
    const api: Api = (data) => ({ json: { data, total: 5 } });
    expect(await paged("page", api, {}, "?page=2")).toEqual({ rows: EXPECTED.slice(2) });
  });

  it.each<[Api, RegExp]>([
    [(data) => ({ json: { data, next: "http://other.invalid/x" } }), /another origin/],
    [(data) => ({ json: { data, next: "/x?o=2" } }), /no new records/],
    [
      (data, at) => ({ json: { data, total: 9, next: at < 4 ? `/x?o=${at + 2}` : null } }),
      /reports 9 records, but returned 5/,
    ],
    [(data, at) => ({ json: at === 0 ? { data, next: "/x?o=2" } : { message: "slow down" } }), /no array at/],
    [(data, at) => (at < 4 ? { json: { data, next: `/x?o=${at + 2}` } } : { status: 403, body: "" }), /HTTP 403/],
  ])("does not end successfully with missing records: %#", async (api, error) => {
    expect((await paged("o", api)).error).toMatch(error);
  });

  it("tries another parameter if a guessed one matches nothing, and fails if all do", async () => {
    const read = async (known: string) => {
      await using server = await httpStub(({ path }) => {
        const params = new URL(path, server.url).searchParams;
        const at = [...params.keys()].every((name) => name === known) ? Number(params.get(known)) : ALL.length;
        return { json: { data: ALL.slice(at, at + 2), has_more: at + 2 < ALL.length } };
      });
      return await download({ url: server.url });
    };
    expect(await read("skip")).toEqual({ rows: EXPECTED });
    expect(await read("from")).toEqual({ rows: [], error: expect.stringContaining("page 2 is empty") });
  });

  it("recognizes its first page after a record was added to it", async () => {
    await using server = await httpStub(({ path }) => {
      const page = new URL(path, server.url).searchParams.get("page");
      if (page === "2") return { json: { data: ALL.slice(3), has_more: false } };
      return { json: { data: page ? [{ id: 0 }, ...ALL.slice(0, 2)] : ALL.slice(0, 3), has_more: true } };
    });
    expect(await download({ url: server.url })).toEqual({ rows: EXPECTED });
  });

  it("ends at a 404 after a full page, unless that page promised more", async () => {
    const api =
      (signs: object): Api =>
      (data, at) =>
        at < 4 ? { json: { data, page: at / 2 + 1, per_page: 2, ...signs } } : { status: 404, body: "" };
    expect(await paged("page", api({}))).toEqual({ rows: EXPECTED.slice(0, 4) });
    expect((await paged("page", api({ has_more: true }))).error).toMatch(/HTTP 404/);
  });

  it("waits for a rate limit between two pages", async () => {
    let limited = 2;
    const api: Api = (data, at, more) =>
      at === 4 && limited-- > 0
        ? { status: 429, headers: { "retry-after": "0" }, body: "" }
        : { json: { data, next: more ? `/x?o=${at + 2}` : null } };
    expect(await paged("o", api)).toEqual({ rows: EXPECTED });
  });
});

describe("a stream", () => {
  function follow(config: DownloadOptions) {
    const publisher = new CollectingPublisher();
    const bridge = createBridge({
      registry: createRegistry([plugin, fakePlugin({ sink: { publisher } })]),
      log: recordingLogger(),
    });
    onTestFinished(async () => void (await bridge.stop()));
    void bridge.route("r", { input: { download: config }, output: { sink: {} } } as never).start();
    return () => publisher.messages.map((message) => message.text());
  }

  it.each([
    ["text/event-stream", ': ping\n\ndata: {"n":1}\n\n'],
    ["application/x-ndjson", '{"n":1}\n'],
  ])("of %s delivers a record before the next one arrives", async (type, text) => {
    await using server = await stub(
      (_, response) => void response.writeHead(200, { "content-type": type }).write(text),
    );
    const rows = follow({ url: server.url });
    await eventually(() => rows().length > 0, "the first record is delivered");
    expect(rows()).toEqual(['{"n":1}']);
  });

  it("continues after the last event, also after a failed request", async () => {
    let requests = 0;
    await using server = await httpStub(({ headers }) => {
      const id = Number(headers["last-event-id"] ?? 0) + 1;
      if (++requests === 2) return { status: 503, headers: { "retry-after": "0" }, body: "" };
      return typed("text/event-stream", `id: ${id}\ndata: ${id}\n\n`);
    });
    const rows = follow({ url: server.url, polling_interval_ms: 1 });
    await eventually(() => rows().length >= 3, "three events are delivered");
    expect(rows().slice(0, 3)).toEqual(["1", "2", "3"]);
  });

  it("makes the input unhealthy while it waits for a rate limit", async () => {
    let requests = 0;
    await using server = await httpStub(() =>
      ++requests > 1 ? { status: 429, headers: { "retry-after": "600" }, body: "" } : { json: [{ id: 1 }] },
    );
    const { schema, input } = plugin.endpoints!["download"]!;
    const parsed = await schema["~standard"].validate({ url: server.url, polling_interval_ms: 1 });
    const consumer = await input!.open((parsed as { value: never }).value, fakeContext({ clock: systemClock }));
    await expect
      .poll(() => consumer.status!())
      .toMatchObject({ healthy: false, error: expect.stringContaining("429") });
    await consumer.close();
  });

  it("makes the input unhealthy while its requests fail", async () => {
    let isDown = false;
    await using server = await httpStub(() =>
      isDown ? { status: 503, headers: { "retry-after": "0" }, body: "" } : { json: [{ id: 1 }] },
    );
    const { schema, input } = plugin.endpoints!["download"]!;
    const { value } = (await schema["~standard"].validate({ url: server.url, polling_interval_ms: 1 })) as {
      value: never;
    };
    const context = fakeContext({ side: "input", clock: systemClock });
    const consumer = await input!.open(value, context);
    const stop = new AbortController();
    const reading = (async () => {
      while (!stop.signal.aborted) await (await consumer.receive(10, stop.signal)).commit();
    })();
    isDown = true;
    await eventually(() => !consumer.status!().healthy, "an unhealthy input");
    isDown = false;
    await eventually(() => consumer.status!().healthy, "a healthy input");
    stop.abort();
    await reading;
    await consumer.close();
  });

  it("is required by reconnect", async () => {
    expect(await from("/x", { json: ALL }, { reconnect: true })).toEqual({
      rows: [],
      error: expect.stringContaining("polling_interval_ms"),
    });
  });
});
