// `pnpm release:publish` builds from empty `dist` folders, and publishes the versions that the registry does not have yet.
import { run } from "./bootstrap.mjs";
import { buildForPacking } from "./build/packing.mjs";

run("changeset", ["publish"], buildForPacking());
