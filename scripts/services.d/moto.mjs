import { execFile } from "node:child_process";
import { existsSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { withLock } from "../services-frame/lock.mjs";

const VERSION = "5.2.5";

/** @type {import("../services-frame/server.mjs").Server} */
export default {
  name: "moto",
  about: "Moto, an emulator of SNS and SQS; it keeps its data in memory",
  ports: { main: 29328 },
  conda: ["python=3.12", "pip"],
  isInstalled: (means) => existsSync(library(means)),
  install: (means) =>
    withLock(`${library(means)}.lock`, 3600, async () => {
      if (existsSync(library(means))) return;
      const partial = `${library(means)}.partial`;
      rmSync(partial, { recursive: true, force: true });
      const pip = ["-m", "pip", "install", "--quiet", "--no-compile", "--target", partial];
      const packages = [`moto[s3]==${VERSION}`, "flask", "flask-cors"];
      // Unlike `means.run`, this keeps the caller's pip configuration.
      await promisify(execFile)(join(means.prefix, "bin", "python"), [...pip, ...packages]);
      renameSync(partial, library(means));
    }),
  start: (means) =>
    means.spawn(["python", "-m", "moto.server", "-H", "127.0.0.1", "-p", `${means.ports["main"]}`], {
      env: { PYTHONPATH: library(means) },
    }),
  async ready(means) {
    const url = `http://127.0.0.1:${means.ports["main"]}/moto-api/data.json`;
    const response = await fetch(url, { signal: AbortSignal.timeout(5000) });
    if (!response.ok) throw new Error(`responded with ${response.status}`);
  },
  env: (means) => ({ MQB_TEST_MOTO_URL: `http://127.0.0.1:${means.ports["main"]}` }),
};

/** @param {import("../services-frame/server.mjs").Means} means */
function library(means) {
  return join(means.prefix, `moto-${VERSION}`);
}
