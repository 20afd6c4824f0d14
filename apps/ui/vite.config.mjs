import { defineConfig } from "vite";

export default defineConfig({
  // Relative URLs let a reverse proxy serve the console under a path prefix.
  base: "./",
  build: {
    outDir: "../../packages/admin/console",
    emptyOutDir: true,
    license: { fileName: "THIRD-PARTY-NOTICES.txt" },
    reportCompressedSize: false,
    // Fixed names, so that restoring a cached build leaves no stale files.
    rolldownOptions: { output: { entryFileNames: "console.js", assetFileNames: "console[extname]" } },
  },
  server: { proxy: { "/api/": { target: "http://127.0.0.1:9091", changeOrigin: false } } },
});
