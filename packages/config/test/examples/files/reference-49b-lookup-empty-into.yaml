# kind: input-middlewares
# also: output
# expect: error an empty into is rejected

- lookup:
    from:
      http:
        url: "http://scoring:8080"
        pass_through_status: true
    metadata:
      http_path: "/score"
      http_method: POST
    into: ""
