const USER = "mqb";
const PASSWORD = "test-password";

export default [
  minio("minio", 29000, "MinIO, an S3 server"),
  minio("minio-spare", 29002, "A second MinIO, for tests that stop, kill and restart it"),
];

/**
 * @param {string} name
 * @param {number} port
 * @param {string} description
 * @returns {import("../services-lib/server.mjs").Server}
 */
function minio(name, port, description) {
  const env = {
    MINIO_ROOT_USER: USER,
    MINIO_ROOT_PASSWORD: PASSWORD,
    MINIO_BROWSER: "off",
    MINIO_UPDATE: "off",
    MINIO_CALLHOME_ENABLE: "off",
  };
  return {
    name,
    description,
    conda: ["minio-server=2025.01.20.14.49.07"],
    user: "nobody",
    ports: { main: port },
    start: (runtime) =>
      runtime.spawn(
        ["minio", "server", "--quiet", "--address", `127.0.0.1:${runtime.ports["main"]}`, `${runtime.data}/d`],
        {
          env,
        },
      ),
    async ready(runtime) {
      const url = `http://127.0.0.1:${runtime.ports["main"]}/minio/health/cluster`;
      const response = await fetch(url, { signal: AbortSignal.timeout(2000) });
      if (!response.ok) throw new Error(`responded with ${response.status}`);
    },
    env: (runtime) => ({
      [`MQB_TEST_${name.toUpperCase().replace("-", "_")}_URL`]: `http://${USER}:${PASSWORD}@127.0.0.1:${runtime.ports["main"]}`,
    }),
  };
}
