import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { freePort, TempDir } from "@mqb/testkit";
import { expect, onTestFinished } from "vitest";

const MQB = fileURLToPath(new URL("../../../../mqb", import.meta.url));

/** Runs `mqb run` as a process that can be frozen, and killed and started again at the same address. */
export async function runProcess(target: string, deadLetter: unknown = "dead.jsonl") {
  const dir = await TempDir.create();
  const address = `127.0.0.1:${await freePort()}`;
  const url = `http://${address}`;
  let child: ChildProcess;
  let exited: Promise<unknown>;
  const configure = (to: string) => {
    const routes = { orders: { from: "in.jsonl", to, dead_letter: deadLetter } };
    return dir.write("mqb.yaml", JSON.stringify({ ui_addr: address, routes }));
  };
  const start = async (): Promise<void> => {
    child = spawn(process.execPath, [MQB, "run", "--no-metrics"], { cwd: dir.path, stdio: "ignore" });
    exited = once(child, "exit");
    await expect.poll(async () => (await fetch(`${url}/ready`)).status).toBe(200);
  };
  const kill = async (): Promise<void> => {
    child.kill("SIGKILL");
    await exited;
  };
  onTestFinished(async () => {
    await kill();
    await dir.remove();
  });

  await dir.write("in.jsonl", "");
  await configure(target);
  await start();
  return { url, configure, start, kill, signal: (name: NodeJS.Signals) => child.kill(name) };
}
