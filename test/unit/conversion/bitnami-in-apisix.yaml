apisix: {admin: {enabled: true}}
etcd: {prefix: /gateway, persistence: {size: 20Gi}}
