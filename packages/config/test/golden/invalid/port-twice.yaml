routes:
  orders:
    input: {http: {url: "0.0.0.0:8080", path: /orders}}
  hooks:
    input: {websocket: {url: "127.0.0.1:8080"}}
