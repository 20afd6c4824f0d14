const KEY = "test-password-0123456";

/** @type {import("../services-frame/server.mjs").Server} */
export default {
  name: "meilisearch",
  about: "Meilisearch 1.5, with an API key",
  conda: ["meilisearch=1.5.1"],
  user: "nobody",
  ports: { main: 27700 },
  start: (means) =>
    means.spawn(
      ["meilisearch", "--http-addr", `127.0.0.1:${means.ports["main"]}`, "--no-analytics", "--log-level", "WARN"],
      { env: { MEILI_MASTER_KEY: KEY } },
    ),
  async ready(means) {
    const response = await fetch(`${url(means)}/health`, { signal: AbortSignal.timeout(2000) });
    if (!response.ok) throw new Error(await response.text());
  },
  env: (means) => ({ MQB_TEST_MEILISEARCH_URL: url(means), MQB_TEST_MEILISEARCH_KEY: KEY }),
};

/** @param {import("../services-frame/server.mjs").Means} means */
function url(means) {
  return `http://127.0.0.1:${means.ports["main"]}`;
}
