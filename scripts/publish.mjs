// `pnpm release:publish` builds from empty `dist` folders, and publishes the versions that the registry does not have yet.
import { run } from "./bootstrap.mjs";
import { buildForPacking } from "./build/packing.mjs";

// A release never reuses a build, whatever the shell has set.
delete process.env["MQB_NO_BUILD"];
run("changeset", ["publish"], buildForPacking());
