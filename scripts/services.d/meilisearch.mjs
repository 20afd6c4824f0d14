const KEY = "test-password-0123456";

/** @type {import("../services-lib/server.mjs").Server} */
export default {
  name: "meilisearch",
  description: "Meilisearch 1.5, with an API key",
  conda: ["meilisearch=1.5.1"],
  user: "nobody",
  ports: { main: 27700 },
  start: (runtime) =>
    runtime.spawn(
      ["meilisearch", "--http-addr", `127.0.0.1:${runtime.ports["main"]}`, "--no-analytics", "--log-level", "WARN"],
      { env: { MEILI_MASTER_KEY: KEY } },
    ),
  async ready(runtime) {
    const response = await fetch(`${url(runtime)}/health`, { signal: AbortSignal.timeout(2000) });
    if (!response.ok) throw new Error(await response.text());
  },
  env: (runtime) => ({ MQB_TEST_MEILISEARCH_URL: url(runtime), MQB_TEST_MEILISEARCH_KEY: KEY }),
};

/** @param {import("../services-lib/server.mjs").Runtime} runtime */
function url(runtime) {
  return `http://127.0.0.1:${runtime.ports["main"]}`;
}
