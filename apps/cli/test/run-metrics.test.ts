import { request } from "node:http";
import { connect, createServer } from "node:net";
import { describe, expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";
import { startMain } from "./support/main.ts";

const folder = inProcessFolder();

const FOLLOW = `routes:
  orders:
    input: { file: { path: in.txt, format: raw, mode: subscribe } }
    output: { file: { path: out.txt, format: raw }, middlewares: [{ metrics: {} }] }
`;

async function running(flags: readonly string[], test: (port: number) => Promise<void>): Promise<void> {
  folder.write("in.txt", "");
  folder.write("config.yml", FOLLOW);
  const run = startMain(["run", ...flags], { cwd: folder.path, env: { XDG_RUNTIME_DIR: folder.path } });
  try {
    await test(portIn(await run.waitFor(/Started/)));
  } finally {
    expect((await run.stop()).code).toBe(0);
  }
}

const portIn = (text: string): number => Number(/metrics at http:\/\/127\.0\.0\.1:(\d+)/.exec(text)?.[1]);

function get(port: number, path: string, host?: string): Promise<{ status: number; text: string }> {
  return new Promise((resolve, reject) => {
    const headers = host === undefined ? {} : { host };
    request({ port, path, host: "127.0.0.1", headers }, (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
      response.on("end", () => resolve({ status: response.statusCode!, text }));
    })
      .on("error", reject)
      .end();
  });
}

describe("metrics of a run", () => {
  it("include the names of mq-bridge and of mqb", async () => {
    await running(["--metrics-addr", "127.0.0.1:0"], async (port) => {
      folder.write("in.txt", "a\nb\n");
      await expect.poll(async () => (await get(port, "/metrics")).text).toContain('outcome="delivered"} 2\n');
      const { status, text } = await get(port, "/metrics");
      expect(status).toBe(200);
      expect(text).toContain('queue_messages_processed_total{route="orders",endpoint="output"} 2\n');
      expect(text).toContain('mqb_route_received_total{route="orders"} 2\n');
      expect(await get(port, "/health")).toEqual({ status: 200, text: "OK\n" });
      expect((await get(port, "/other")).status).toBe(404);
    });
  });

  it("are not served to a foreign Host", async () => {
    await running(["--metrics-addr", "127.0.0.1:0"], async (port) => {
      expect((await get(port, "/metrics", "evil.example")).status).toBe(403);
      expect((await get(port, "/metrics", "localhost:1")).status).toBe(200);
    });
  });

  it.each(["//", "/%", "*", "/metrics?x=1#", "http://[/"])("survive the request for %j", async (target) => {
    await running(["--metrics-addr", "127.0.0.1:0"], async (port) => {
      const socket = connect(port, "127.0.0.1");
      socket.write(`GET ${target} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n`);
      await new Promise((resolve) => socket.on("close", resolve).resume());
      expect((await get(port, "/health")).status).toBe(200);
    });
  });

  it("fail the run at startup if their configured address is in use", async () => {
    const other = createServer().listen(0, "127.0.0.1");
    await new Promise((resolve) => other.once("listening", resolve));
    const { port } = other.address() as { port: number };
    folder.write("in.txt", "a\n");
    folder.write("config.yml", `metrics_addr: 127.0.0.1:${port}\n${FOLLOW}`);
    const { code, stderr } = await folder.mqb(["run"], { MQB__METRICS_ADDR: "" });
    other.close();
    expect(code).toBe(1);
    expect(stderr).toMatch(new RegExp(`MQB_HOST_METRICS_ADDRESS.*127\\.0\\.0\\.1:${port} is already in use`));
  });

  it.each(["x", "1.2.3.4:99999"])("are not served at %s", async (address) => {
    folder.write("config.yml", FOLLOW);
    const { code, stderr } = await folder.mqb(["run", "--metrics-addr", address]);
    expect(code).toBe(1);
    expect(stderr).toContain(address);
  });
});

describe("mqb status", () => {
  it("shows a process only while it runs", async () => {
    const env = { XDG_RUNTIME_DIR: folder.path };
    await running(["--no-metrics"], async () => {
      const table = async () => (await folder.mqb(["status", "--no-watch"], env)).stdout;
      await expect.poll(table).toMatch(new RegExp(`cli config \\[${process.pid}\\] +orders +file -> file +running`));
      const { stdout: json } = await folder.mqb(["status", "--json"], env);
      expect(JSON.parse(json)).toMatchObject([
        { schema_version: 1, routes: [{ label: "orders", summary: { running: true } }] },
      ]);
    });
    expect((await folder.mqb(["status"], env)).stdout).toBe("No running mq-bridge instances.\n");
  });

  it("works without XDG_RUNTIME_DIR and TMPDIR", async () => {
    const route = "without_variables: { input: { memory: { topic: a } }, output: { memory: { topic: b } } }";
    const run = startMain(["run", "--no-metrics", "--config-str", route], { cwd: folder.path });
    await run.waitFor(/Started/);
    const status = async () => (await folder.mqb(["status", "--json"])).stdout;
    try {
      await expect.poll(status).toContain('"without_variables"');
    } finally {
      await run.stop();
    }
  });

  it("prints one line of JSON per interval with --watch", async () => {
    const watching = startMain(["status", "--watch=0.1", "--json"], {
      cwd: folder.path,
      env: { XDG_RUNTIME_DIR: folder.path },
    });
    await watching.waitFor(/^\[\]\n\[\]\n/, "stdout");
    expect((await watching.stop()).code).toBe(0);
  });
});
