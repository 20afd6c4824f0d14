import { execFile } from "node:child_process";
import { existsSync, renameSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { withLock } from "../services-frame/lock.mjs";

const KEY = "test-password";
const CONVERTER = fileURLToPath(new URL("llama-convert.py", import.meta.url));

export default [
  server("embeddings", "sentence-transformers/all-MiniLM-L6-v2", 28180, ["--embeddings"]),
  server("chat", "HuggingFaceTB/SmolLM2-135M-Instruct", 28181, ["--ctx-size", "1024", "--parallel", "1"]),
];

/**
 * @param {string} role
 * @param {string} model a Hugging Face repository
 * @param {number} port
 * @param {readonly string[]} options
 * @returns {import("../services-frame/server.mjs").Server}
 */
function server(role, model, port, options) {
  /** @param {import("../services-frame/server.mjs").Means} means */
  const file = (means) => join(means.prefix, `${model.replace("/", "--")}.gguf`);
  /** @param {import("../services-frame/server.mjs").Means} means */
  const origin = (means) => `http://127.0.0.1:${means.ports["main"]}`;
  return {
    name: `llama-${role}`,
    about: `The OpenAI API of llama.cpp with ${model} (nightly tests)`,
    conda: ["llama.cpp=9222=cpu*", "python=3.12", "pip"],
    user: "nobody",
    ports: { main: port },
    isInstalled: (means) => existsSync(file(means)),
    install: (means) =>
      withLock(join(means.prefix, "models.lock"), 3600, async () => {
        if (existsSync(file(means))) return;
        // Unlike `means.run`, this keeps the caller's pip and Hugging Face configuration.
        const python = (/** @type {string[]} */ ...args) => promisify(execFile)(join(means.prefix, "bin/python"), args);
        await python("-m", "pip", "install", "--quiet", "--no-compile", "gguf==0.17.1", "huggingface_hub==0.36.0");
        await python(CONVERTER, model, `${file(means)}.partial`);
        renameSync(`${file(means)}.partial`, file(means));
      }),
    start: (means) =>
      means.spawn([
        ...["llama-server", "--model", file(means), "--host", "127.0.0.1", "--port", `${means.ports["main"]}`],
        ...["--api-key", KEY, "--threads", "1", "--offline", "--no-webui", ...options],
      ]),
    async ready(means) {
      const response = await fetch(`${origin(means)}/health`, { signal: AbortSignal.timeout(2000) });
      if (!response.ok) throw new Error(await response.text());
    },
    env: (means) => ({ [`MQB_TEST_LLAMA_${role.toUpperCase()}_URL`]: origin(means), MQB_TEST_LLAMA_KEY: KEY }),
  };
}
