// Records the fixtures that a release does not have yet, with the CLI that is built in this or another clone. See README.md.
import { releasesOf, writeFixture } from "./src/fixtures.ts";
import { Installation, STARTUP_TIMEOUT_SECS } from "./src/installation.ts";
import { BEFORE_UPGRADE } from "./src/scenario.ts";
import { SCENARIOS } from "./src/scenarios/index.ts";

const [release = "", checkout] = process.argv.slice(2);
if (!/^\d+\.\d+\.\d+(?:\+\d+)?$/.test(release)) throw new Error("usage: pnpm record:upgrades VERSION [CLONE]");

for (const [name, scenario] of Object.entries(SCENARIOS)) {
  if (releasesOf(name).includes(release) || (scenario.onlyIn ?? release) !== release) continue;

  const installation = new Installation(name, checkout);
  try {
    await installation.connect(scenario.servers);
    await installation.restore({});
    if (scenario.route) {
      const route = { startup_timeout_ms: STARTUP_TIMEOUT_SECS * 1000, ...scenario.route };
      installation.files.write("mqb.yaml", JSON.stringify({ routes: { [installation.name]: route } }));
    }

    await scenario.feed(installation, BEFORE_UPGRADE);
    await (scenario.record?.(installation) ?? installation.succeed(scenario.command));
    writeFixture(release, name, await installation.snapshot());
    console.log(`recorded ${name}`);
  } catch (error) {
    console.error(`cannot record ${name}: ${String(error)}`);
    process.exitCode = 1;
  } finally {
    await installation.close();
  }
}
