/** The ways in which logs are rotated, moved and removed. Each must deliver every line once, as a file and as a pattern. */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { describe, expect, it } from "vitest";
import { FollowingRoute } from "./following-route.ts";
import { OpenAppender } from "./support.ts";

const LOG = "logs/app.log";
const POD_LOG = "pods/a/0.log";

/** A route, and the programs that write and rotate its log. */
class Machine {
  readonly route: FollowingRoute;
  /** The lines that must arrive, in order. */
  readonly written: string[] = [];
  private count = 0;

  constructor(route: FollowingRoute) {
    this.route = route;
  }

  /** Returns 20 new lines, which are expected at the target. */
  nextLines(): string {
    const lines = Array.from({ length: 20 }, () => `line ${this.count++}`);
    this.written.push(...lines);
    return `${lines.join("\n")}\n`;
  }

  write(name = LOG): void {
    this.route.append(name, this.nextLines());
  }

  /** Runs a shell command in the route's folder. */
  run(command: string): void {
    execFileSync("sh", ["-ec", `${command}; sleep 0.02`], { cwd: this.route.dir.path });
  }

  /** `dateext` gets a name of its own for each rotation, as on different days. */
  logrotate(directives: string): void {
    const dated = directives.includes("dateext") ? `dateformat -2027${String(this.count).padStart(4, "0")}` : "";
    const config = `"${this.route.path(LOG)}" {\n${["rotate 9", dated, ...directives.split(", ")].join("\n")}\n}\n`;
    fs.writeFileSync(this.route.path("logrotate.conf"), config, { mode: 0o600 });
    fs.chmodSync(this.route.path("logs"), 0o755);
    this.run("/usr/sbin/logrotate --force --state logrotate.state logrotate.conf");
  }
}

interface Setup {
  readonly name: string;
  /** Writes the first lines. Default: to `logs/app.log`. */
  readonly prepare?: (machine: Machine) => void;
  /** Runs after the route has delivered them. */
  readonly act: (machine: Machine) => Promise<void>;
  /** Default: none. */
  readonly warnings?: { readonly file: readonly RegExp[]; readonly pattern: readonly RegExp[] };
}

/** Three rotations, each right after new lines, while the route is running and while it is stopped. */
function rotations(name: string, rotate: (machine: Machine, day: number) => void, prepare?: Setup["prepare"]): Setup[] {
  return ["running", "stopped"].map((state) => ({
    name: `${name}, ${state}`,
    ...(prepare && { prepare }),
    async act(machine) {
      const { route } = machine;
      if (state === "stopped") await route.stop();
      for (const day of [1, 2, 3]) {
        machine.write();
        rotate(machine, day);
        machine.write();
        await route.wait(2);
      }
      if (state === "stopped") await route.start();
    },
  }));
}

function withLogrotate(directives: string): Setup[] {
  return rotations(`logrotate with ${directives}`, (machine) => machine.logrotate(directives));
}

function linkPodLog(machine: Machine): void {
  machine.write(POD_LOG);
  fs.symlinkSync(machine.route.path(POD_LOG), machine.route.path(LOG));
}

const SETUPS: readonly Setup[] = [
  ...withLogrotate("create"),
  ...withLogrotate("copytruncate"),
  ...withLogrotate("create, compress"),
  ...withLogrotate("copytruncate, compress"),
  ...withLogrotate("create, compress, delaycompress"),
  ...withLogrotate("create, dateext"),
  ...withLogrotate("copytruncate, dateext, compress"),
  ...withLogrotate("create, extension .log"),
  ...withLogrotate("copytruncate, extension .log"),
  ...withLogrotate("create, extension .log, compress, delaycompress"),
  ...rotations(
    "Kubernetes links",
    (machine, day) => {
      if (day > 1) machine.run(`gzip ${POD_LOG}.2027010${day - 1}-120000`);
      machine.run(`mv ${POD_LOG} ${POD_LOG}.2027010${day}-120000; touch ${POD_LOG}`);
    },
    linkPodLog,
  ),
  {
    name: "Kubernetes links, pod removed",
    prepare(machine) {
      linkPodLog(machine);
      machine.run("mkdir pods/b; touch pods/b/0.log; ln -s ../pods/b/0.log logs/job.log");
    },
    async act(machine) {
      machine.run("rm -r pods/b");
      await machine.route.wait(2);
      machine.write();
      await machine.route.wait(2);
      machine.write();
      machine.run("rm -r pods/a logs/*");
    },
    warnings: { file: [], pattern: [/job\.log .* the link is broken; skipping it/] },
  },
  ...rotations(
    "a link to the current log",
    (machine, day) => machine.run(`touch logs/app-2027010${day}.log; ln -sfn app-2027010${day}.log ${LOG}`),
    (machine) => {
      machine.write("logs/app-20270100.log");
      machine.run(`ln -s app-20270100.log ${LOG}`);
    },
  ),
  ...rotations("app-DATE.log", (machine, day) => machine.run(`mv ${LOG} logs/app-2027-01-0${day}.log`)),
  ...rotations("app-DATE.log.gz", (machine, day) =>
    machine.run(`mv ${LOG} logs/app-2027-01-0${day}.log; gzip logs/app-2027-01-0${day}.log`),
  ),
  {
    name: "a file that is deleted",
    async act(machine) {
      machine.write();
      machine.run(`rm ${LOG}`);
    },
  },
  {
    name: "a file that is deleted after a restart",
    async act(machine) {
      await machine.route.stop();
      await machine.route.start();
      machine.write();
      machine.run(`rm ${LOG}`);
    },
  },
  {
    name: "a file that is moved away",
    async act(machine) {
      machine.write();
      machine.route.rename(LOG, "archive/app.log");
      await machine.route.wait(30);
      machine.write("archive/app.log");
      machine.write();
    },
  },
  {
    name: "files that are deleted during an outage of the target",
    async act(machine) {
      await machine.route.disconnect();
      for (let file = 0; file < 2; file++) {
        machine.write();
        await machine.route.wait(2);
        machine.run(`rm ${LOG}`);
        await machine.route.wait(20);
      }
      await machine.route.start();
    },
  },
  {
    name: "half a line",
    prepare(machine) {
      machine.write();
      machine.route.append(LOG, "GET /che");
    },
    async act(machine) {
      await machine.route.wait(13);
      machine.route.append(LOG, "ckout 200\n");
      machine.written.push("GET /checkout 200");
    },
    warnings: { file: [/the last 8 bytes/], pattern: [/the last 8 bytes/] },
  },
  {
    name: "a late writer",
    async act(machine) {
      using writer = new OpenAppender(machine.route.path(LOG));
      machine.logrotate("create");
      machine.write();
      await machine.route.skip(400);
      writer.append(machine.nextLines());
      await machine.route.wait(2);

      await machine.route.stop();
      writer.append(machine.nextLines());
      await machine.route.start();
    },
  },
  {
    name: "stray files",
    prepare(machine) {
      machine.write();
      machine.run(`echo old > ${LOG}.1; touch -d yesterday ${LOG}.1`);
    },
    async act(machine) {
      machine.run(
        `cp ${LOG} ${LOG}.bak; cp ${LOG} logs/out.txt; echo other > logs/app-notes; ln -s /etc/passwd ${LOG}.2`,
      );
      await machine.route.wait(10);
      machine.write();
      machine.run(`rm ${LOG}`);
      await machine.route.wait(2);
      machine.run("echo more >> logs/out.txt");
    },
  },
  {
    name: "a longer copy that is renamed over it",
    async act(machine) {
      for (const state of ["running", "running", "stopped"]) {
        if (state === "stopped") await machine.route.stop();
        machine.run(`cp ${LOG} logs/.copy`);
        machine.write("logs/.copy");
        machine.route.rename("logs/.copy", LOG);
        await machine.route.wait(2);
      }
      await machine.route.start();
    },
  },
  {
    name: "a restored folder",
    async act(machine) {
      machine.logrotate("create");
      machine.write();
      await machine.route.wait(2);

      await machine.route.stop();
      machine.run("cp -r logs backup; rm -r logs; mv backup logs");
      machine.write();
      await machine.route.start();
    },
  },
];

describe.each([
  ["file", LOG],
  ["pattern", "logs/*.log"],
] as const)("following a %s", (kind, path) => {
  it.each(SETUPS.map((setup) => [setup.name, setup] as const))("delivers every line once: %s", async (_, setup) => {
    const route = await FollowingRoute.create({ path, format: "raw" });
    const machine = new Machine(route);
    if (setup.prepare) setup.prepare(machine);
    else machine.write();
    await route.start();
    expect(route.delivered).toEqual(machine.written);
    // File times lag behind the system's clock by a few milliseconds.
    machine.run("true");

    await setup.act(machine);
    await route.wait(20);
    expect(route.delivered).toEqual(machine.written);

    await route.stop();
    await route.start();
    await route.wait(20);
    expect(route.delivered).toEqual(machine.written);

    const warnings = route.warnings.filter((warning) => !/has no files yet|cannot be opened yet/.test(warning));
    expect(warnings).toEqual((setup.warnings?.[kind] ?? []).map((pattern) => expect.stringMatching(pattern)));
  });
});
