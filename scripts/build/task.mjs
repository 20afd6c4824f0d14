// The `build` script of every package, which Turborepo runs after the builds of the package's dependencies.
import { run } from "../bootstrap.mjs";
import { currentPackage } from "../workspace.mjs";
import { buildJavaScript, reportFailure } from "./javascript.mjs";

try {
  const found = currentPackage();
  await buildJavaScript(found);
  run("tsc", ["--project", found.folder], process.env);
} catch (error) {
  reportFailure(error);
}
