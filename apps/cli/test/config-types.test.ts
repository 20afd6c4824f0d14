import "@mqb/file";
import "@mqb/standard";
import { defineConfig } from "@mqb/core";
import { expect, it } from "vitest";

it("the types of a configuration include exactly the imported endpoints and middlewares", () => {
  const config = defineConfig({
    log_level: "info,file=debug",
    metrics_addr: "127.0.0.1:9100",
    endpoints: { archive: { file: { path: "archive.jsonl" } } },
    routes: {
      orders: {
        enabled: true,
        input: {
          file: { path: "in.csv", format: "csv", csv: { separator: ";" } },
          middlewares: [{ filter: "amount > 1" }],
        },
        output: {
          ref: "archive",
          middlewares: [{ retry: { max_attempts: 3 } }, { dlq: { endpoint: { memory: { topic: "d" } } } }],
        },
        exit_on_empty: true,
      },
    },
  });
  expect(Object.keys(config.routes)).toEqual(["orders"]);
});

it("the compiler rejects unknown names and wrong types", () => {
  // @ts-expect-error no plugin provides it
  defineConfig({ routes: { r: { input: { pulsar: { topic: "a" } } } } });
  // @ts-expect-error no such field
  defineConfig({ routes: { r: { input: { file: { pth: "a" } } } } });
  // @ts-expect-error no such field in addition to the required ones
  defineConfig({ routes: { r: { input: { file: { path: "a", formt: "raw" } } } } });
  // @ts-expect-error not one of the values
  defineConfig({ routes: { r: { input: { file: { path: "a", format: "xml" } } } } });
  // @ts-expect-error a number is needed
  defineConfig({ routes: { r: { input: { file: { path: "a" } }, concurrency: "4" } } });
  // @ts-expect-error no such middleware
  defineConfig({ routes: { r: { input: { file: { path: "a" }, middlewares: [{ retyr: {} }] } } } });
  // @ts-expect-error a route needs an input
  defineConfig({ routes: { r: { output: { file: { path: "a" } } } } });
  // @ts-expect-error no such option
  defineConfig({ routes: { r: { input: { file: { path: "a" } }, bach_size: 1 } } });
  // The assertions are checked at compile time.
  expect(defineConfig.length).toBe(1);
});

it("retry is a list of delays, or has options", () => {
  const route = { from: "in.jsonl", to: "out.jsonl" };
  const { routes } = defineConfig({
    routes: {
      list: { ...route, retry: ["1s", "1m"] },
      options: { ...route, retry: { after: ["1h"], store: "sqlite:retry.db", key: (message) => message.id } },
    },
  });
  // @ts-expect-error a delay has a unit
  defineConfig({ routes: { r: { ...route, retry: [1000] } } });
  // @ts-expect-error the delays are required
  defineConfig({ routes: { r: { ...route, retry: { store: "none" } } } });
  expect(Object.keys(routes)).toEqual(["list", "options"]);
});
