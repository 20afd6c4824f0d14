routes:
  orders:
    input: {file: {path: a}}
    output:
      mqtt: {url: "mqtt://localhost", client_id: "${metadata:device}"}
