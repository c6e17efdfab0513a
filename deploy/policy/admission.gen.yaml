# Generated from functions/policy/limits.ts by npm run generate. Change that file, not this one.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-managed-label
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - etcdsnapshots
          - etcdsnapshotschedules
    objectSelector:
      matchExpressions:
        - key: etcd-operator.cozystack.io/generated
          operator: Exists
  matchConditions:
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  validations:
    - expression: (oldObject != null && dyn(object).spec.destination == dyn(oldObject).spec.destination) ||
        !(dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))) &&
        authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: you need permission to create Pods to set spec.destination of an object labelled etcd-operator.cozystack.io/generated;
        change spec.backup of the EtcdCluster or, if this object is your own, remove the label first
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-managed-label
spec:
  policyName: etcd-operator-policy-managed-label
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdclusters-enforce-managed
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - etcdclusters
  matchConditions:
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: versions
      expression: "has(variables.limits.versions) ? [[variables.was, variables.now].map(spec, [spec.?version].filter(field,
        field.hasValue()).map(field, string(field.value())))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, [value.split('.')].map(parts, int(parts[0]) * 1000000 + int(parts[1]) * 1000 +
        int(parts[2]))[0] < [variables.limits.versions.?from.orValue('0.0.0').split('.')].map(parts, int(parts[0]) * 1000000 +
        int(parts[1]) * 1000 + int(parts[2]))[0] || [value.split('.')].map(parts, int(parts[0]) * 1000000 + int(parts[1]) * 1000 +
        int(parts[2]))[0] >= [variables.limits.versions.?below.orValue('999.0.0').split('.')].map(parts, int(parts[0]) * 1000000 +
        int(parts[1]) * 1000 + int(parts[2]))[0]).map(value, 'spec.version ' + value + ' (allowed: ' + ('from ' +
        variables.limits.versions.?from.orValue('0.0.0') + ', below ' + variables.limits.versions.?below.orValue('999.0.0')) +
        ')') : []"
    - name: replicas
      expression: "has(variables.limits.replicas) ? [variables.limits.replicas.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?replicas].filter(field, field.hasValue()).map(field, string(field.value())))].map(both, both[1].filter(value,
        !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] :
        value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size())))[0].map(value, 'spec.replicas ' + value + ' (allowed: ' + (variables.limits.replicas.size() == 0 ?
        'none' : variables.limits.replicas.map(pattern, string(pattern).replace('{namespace}', request.namespace)).join(', ')) +
        ')') : []"
    - name: storageSize
      expression: "has(variables.limits.storageSize) ? [[variables.was, variables.now].map(spec, [spec.?storage.?size,
        spec.?storage.?growUpTo, spec.?helperPods.?proofVolume.?minSize].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        quantity(value).compareTo(quantity(string(variables.limits.storageSize))) > 0).map(value, 'volume size ' + value + '
        (allowed: ' + ('at most ' + string(variables.limits.storageSize)) + ')') : []"
    - name: memory
      expression: "has(variables.limits.memory) ? [[variables.was, variables.now].map(spec, [spec.?resources.?requests.?memory,
        spec.?resources.?limits.?memory, spec.?helperPods.?resources.?requests.?memory,
        spec.?helperPods.?resources.?limits.?memory].filter(field, field.hasValue()).map(field, string(field.value())))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value,
        quantity(value).compareTo(quantity(string(variables.limits.memory))) > 0).map(value, 'memory request or limit ' + value +
        ' (allowed: ' + ('at most ' + string(variables.limits.memory)) + ')') : []"
    - name: cpu
      expression: "has(variables.limits.cpu) ? [[variables.was, variables.now].map(spec, [spec.?resources.?requests.?cpu,
        spec.?resources.?limits.?cpu, spec.?helperPods.?resources.?requests.?cpu,
        spec.?helperPods.?resources.?limits.?cpu].filter(field, field.hasValue()).map(field, string(field.value())))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value,
        quantity(value).compareTo(quantity(string(variables.limits.cpu))) > 0).map(value, 'CPU request or limit ' + value + '
        (allowed: ' + ('at most ' + string(variables.limits.cpu)) + ')') : []"
    - name: storageClasses
      expression: "has(variables.limits.storageClasses) ? [variables.limits.storageClasses.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?storage.?storageClassName,
        spec.?helperPods.?proofVolume.?storageClassName].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts,
        parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >=
        parts[0].size() + parts[1].size())))[0].map(value, 'StorageClass ' + value + ' (allowed: ' +
        (variables.limits.storageClasses.size() == 0 ? 'none' : variables.limits.storageClasses.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: imageRepositories
      expression: "has(variables.limits.imageRepositories) ? [variables.limits.imageRepositories.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?image.?repository, spec.?imageRepository].filter(field,
        field.hasValue()).map(field, string(field.value())))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1] == '' || [\"/\"].all(mark,
        value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value, 'spec.image.repository ' + value +
        ' (allowed: ' + (variables.limits.imageRepositories.size() == 0 ? 'none' : variables.limits.imageRepositories.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: imageTagSuffixes
      expression: "has(variables.limits.imageTagSuffixes) ? [variables.limits.imageTagSuffixes.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?imageTagSuffix.orValue('')].filter(suffix, suffix != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size())))[0].map(value, 'spec.imageTagSuffix ' + value + ' (allowed: ' +
        (variables.limits.imageTagSuffixes.size() == 0 ? 'none' : variables.limits.imageTagSuffixes.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: imageDigests
      expression: "has(variables.limits.imageDigests) ? [variables.limits.imageDigests.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?image.?digests.orValue({})].map(digests, digests.map(tag, string(tag) +
        '@' + string(digests[tag])))[0])].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'spec.image.digests ' + value + ' (allowed: ' +
        (variables.limits.imageDigests.size() == 0 ? 'none' : variables.limits.imageDigests.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: flags
      expression: "has(variables.limits.flags) ? [variables.limits.flags.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?options.orValue({}).map(name, {'quotaBackendBytes': 'quota-backend-bytes', 'autoCompactionMode':
        'auto-compaction-mode', 'autoCompactionRetention': 'auto-compaction-retention', 'snapshotCount': 'snapshot-count',
        'maxRequestBytes': 'max-request-bytes', 'logLevel': 'log-level', 'electionTimeoutMilliseconds': 'election-timeout',
        'maxTxnOps': 'max-txn-ops', 'watchProgressNotifyInterval': 'watch-progress-notify-interval', 'tlsMinVersion':
        'tls-min-version', 'cipherSuites': 'cipher-suites', 'authTokenTTLSeconds': 'auth-token-ttl', 'grpcKeepaliveInterval':
        'grpc-keepalive-interval', 'grpcKeepaliveTimeout': 'grpc-keepalive-timeout', 'grpcKeepaliveMinTime':
        'grpc-keepalive-min-time', 'backendFreelistType': 'backend-bbolt-freelist-type', 'metrics': 'metrics',
        'heartbeatIntervalMilliseconds': 'heartbeat-interval'}[name]) + spec.?extraArgs.orValue({}).map(flag,
        string(flag).replace('experimental-', '')))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'etcd flag ' + value + ' (allowed: ' +
        (variables.limits.flags.size() == 0 ? 'none' : variables.limits.flags.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).join(', ')) + ')') : []"
    - name: priorityClasses
      expression: "has(variables.limits.priorityClasses) ? [variables.limits.priorityClasses.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?priorityClassName].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts,
        parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >=
        parts[0].size() + parts[1].size())))[0].map(value, 'spec.priorityClassName ' + value + ' (allowed: ' +
        (variables.limits.priorityClasses.size() == 0 ? 'none' : variables.limits.priorityClasses.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: tolerations
      expression: "has(variables.limits.tolerations) ? [variables.limits.tolerations.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?tolerations.orValue([]).map(each, each.?key.orValue('') == '' ? '*' : each.key))].map(both, both[1].filter(value,
        !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] :
        value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value,
        'spec.tolerations ' + value + ' (allowed: ' + (variables.limits.tolerations.size() == 0 ? 'none' :
        variables.limits.tolerations.map(pattern, string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') :
        []"
    - name: nodeLabels
      expression: "has(variables.limits.nodeLabels) ? [variables.limits.nodeLabels.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?nodeSelector.orValue({}).map(key, key) +
        spec.?affinity.?nodeAffinity.?requiredDuringSchedulingIgnoredDuringExecution.?nodeSelectorTerms.orValue([]).map(term,
        term.?matchExpressions.orValue([]).map(rule, string(rule.key)) + term.?matchFields.orValue([]).map(rule,
        string(rule.key))).map(list, list.join(' ')).join(' ').split(' ').filter(text, text != '') +
        spec.?affinity.?nodeAffinity.?preferredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.preference).map(term, term.?matchExpressions.orValue([]).map(rule, string(rule.key)) +
        term.?matchFields.orValue([]).map(rule, string(rule.key))).map(list, list.join(' ')).join(' ').split(' ').filter(text,
        text != ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size()
        == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size() && (parts[1] == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] +
        parts[1]).split(mark).size())))))[0].map(value, 'spec.nodeSelector or spec.affinity node label ' + value + ' (allowed: ' +
        (variables.limits.nodeLabels.size() == 0 ? 'none' : variables.limits.nodeLabels.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: affinityNamespaces
      expression: "has(variables.limits.affinityNamespaces) ? [variables.limits.affinityNamespaces.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec,
        spec.?affinity.?podAffinity.?requiredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.?namespaces.orValue([]).map(name, string(name)) + (has(term.namespaceSelector) ? ['*'] : [])).map(list, list.join('
        ')).join(' ').split(' ').filter(text, text != '') +
        spec.?affinity.?podAffinity.?preferredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.podAffinityTerm).map(term, term.?namespaces.orValue([]).map(name, string(name)) + (has(term.namespaceSelector) ?
        ['*'] : [])).map(list, list.join(' ')).join(' ').split(' ').filter(text, text != '') +
        spec.?affinity.?podAntiAffinity.?requiredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.?namespaces.orValue([]).map(name, string(name)) + (has(term.namespaceSelector) ? ['*'] : [])).map(list, list.join('
        ')).join(' ').split(' ').filter(text, text != '') +
        spec.?affinity.?podAntiAffinity.?preferredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.podAffinityTerm).map(term, term.?namespaces.orValue([]).map(name, string(name)) + (has(term.namespaceSelector) ?
        ['*'] : [])).map(list, list.join(' ')).join(' ').split(' ').filter(text, text != ''))].map(both, both[1].filter(value,
        !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] :
        value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size())))[0].map(value, 'spec.affinity namespace ' + value + ' (allowed: ' +
        (variables.limits.affinityNamespaces.size() == 0 ? 'none' : variables.limits.affinityNamespaces.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: metadata
      expression: "has(variables.limits.metadata) ? [variables.limits.metadata.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?additionalMetadata.?labels.orValue({}).map(key, key) + spec.?additionalMetadata.?annotations.orValue({}).map(key,
        key) + spec.?podMetadata.?labels.orValue({}).map(key, key) + spec.?podMetadata.?annotations.orValue({}).map(key,
        key))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ?
        value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size() && (parts[1] == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] +
        parts[1]).split(mark).size())))))[0].map(value, 'spec.podMetadata or spec.additionalMetadata key ' + value + ' (allowed: '
        + (variables.limits.metadata.size() == 0 ? 'none' : variables.limits.metadata.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: issuers
      expression: "has(variables.limits.issuers) ? [variables.limits.issuers.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?tls.?client.?certManager.?serverIssuerRef, spec.?tls.?client.?certManager.?operatorClientIssuerRef,
        spec.?tls.?peer.?certManager.?issuerRef].filter(issuer, issuer.hasValue()).map(issuer, issuer.value()).map(issuer,
        (issuer.?group.orValue('cert-manager.io') == 'cert-manager.io' ? issuer.?kind.orValue('Issuer') :
        string(issuer.?kind.orValue('Issuer')).lowerAscii() + '.' + issuer.group) + '/' + issuer.name) +
        (spec.?tls.?managed.orValue(false) ? ['Issuer/managed'] : []))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1] == '' || [\"/\"].all(mark,
        value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value, 'spec.tls issuer ' + value + '
        (allowed: ' + (variables.limits.issuers.size() == 0 ? 'none' : variables.limits.issuers.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: certificateNames
      expression: "has(variables.limits.certificateNames) ? [variables.limits.certificateNames.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, spec.?tls.?client.?certManager.?dnsNames.orValue([]).map(name, string(name)) +
        spec.?tls.?client.?certManager.?ipAddresses.orValue([]).map(name, string(name)) +
        spec.?externalService.?names.orValue([]).map(name, string(name)))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1] == '' || (parts[0] == '' ? [] :
        [\".\"]).all(mark, value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value,
        'spec.tls.client.certManager or spec.externalService name ' + value + ' (allowed: ' +
        (variables.limits.certificateNames.size() == 0 ? 'none' : variables.limits.certificateNames.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceTypes
      expression: "has(variables.limits.serviceTypes) ? [variables.limits.serviceTypes.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?externalService.?type].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts,
        parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >=
        parts[0].size() + parts[1].size())))[0].map(value, 'spec.externalService.type ' + value + ' (allowed: ' +
        (variables.limits.serviceTypes.size() == 0 ? 'none' : variables.limits.serviceTypes.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceAnnotations
      expression: "has(variables.limits.serviceAnnotations) ? [variables.limits.serviceAnnotations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, spec.?externalService.?annotations.orValue({}).map(key, key))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value,
        'spec.externalService annotation ' + value + ' (allowed: ' + (variables.limits.serviceAnnotations.size() == 0 ? 'none' :
        variables.limits.serviceAnnotations.map(pattern, string(pattern).replace('{namespace}', request.namespace)).join(', ')) +
        ')') : []"
    - name: secrets
      expression: "has(variables.limits.secrets) ? [variables.limits.secrets.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?tls.?client.?serverSecretRef.?name, spec.?tls.?client.?operatorClientSecretRef.?name,
        spec.?tls.?client.?gatewayClientSecretRef.?name, spec.?tls.?peer.?secretRef.?name,
        spec.?auth.?rootCredentialsSecretRef.?name, spec.?auth.?jwt.?secretRef.?name].filter(field, field.hasValue()).map(field,
        string(field.value())) + spec.?imagePullSecrets.orValue([]).map(secret, secret.?name.orValue('')).filter(name, name != '')
        + [spec.?backup.?destination, spec.?backup.?second.?destination, spec.?bootstrap.?restore.?source,
        spec.?recovery.?source].filter(store, store.hasValue()).map(store, store.value()).map(store,
        [store.?s3.?credentialsSecretRef.?name, store.?s3.?caBundleSecretRef.?name, store.?azure.?credentialsSecretRef.?name,
        store.?azure.?caBundleSecretRef.?name, store.?gcs.?credentialsSecretRef.?name, store.?gcs.?caBundleSecretRef.?name,
        store.?encryption.?keySecretRef.?name].filter(field, field.hasValue()).map(field, string(field.value()))).map(list,
        list.join(' ')).join(' ').split(' ').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'Secret ' + value + '
        (allowed: ' + (variables.limits.secrets.size() == 0 ? 'none' : variables.limits.secrets.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeEndpoints
      expression: "has(variables.limits.storeEndpoints) ? [variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?destination, spec.?backup.?second.?destination,
        spec.?bootstrap.?restore.?source, spec.?recovery.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?endpoint.orValue('https://storage.googleapis.com')) :
        has(store.azure) ? (store.azure.?endpoint.orValue('https://storage.googleapis.com')) : has(store.gcs) ?
        (store.gcs.?endpoint.orValue('https://storage.googleapis.com')) : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\":\",\"/\",\"?\",\"#\"].all(mark, value.split(mark).size() == (parts[0] + parts[1] + (parts.exists(part,
        part.contains('://')) ? '' : '://')).split(mark).size())) &&
        !value.matches(r'[\\x00-\\x20\\\\@]|:///|/(\\.|%2[eE]){1,2}([/?#]|$)'))))[0].map(value, 'store endpoint ' + value + '
        (allowed: ' + (variables.limits.storeEndpoints.size() == 0 ? 'none' : variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeLocations
      expression: "has(variables.limits.storeLocations) ? [variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?destination, spec.?backup.?second.?destination].filter(store,
        store.hasValue()).map(store, store.value()).map(store, has(store.s3) ? ((has(store.s3.endpoint) &&
        !store.s3.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.s3.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 's3://') + store.s3.bucket + '/' + [[store.s3.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.azure) ? ((has(store.azure.endpoint) &&
        !store.azure.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.azure.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'az://') + store.azure.container + '/' +
        [[store.azure.?key.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : has(store.gcs) ? ((has(store.gcs.endpoint) &&
        !store.gcs.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.gcs.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'gs://') + store.gcs.bucket + '/' + [[store.gcs.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.pvc) ? ('pvc://' + store.pvc.claimName + '/' +
        [[store.pvc.?subPath.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : '').filter(text, text != '') +
        [spec.?bootstrap.?restore.?source, spec.?recovery.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? ((has(store.s3.endpoint) &&
        !store.s3.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.s3.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 's3://') + store.s3.bucket + '/' + store.s3.?key.orValue('')) :
        has(store.azure) ? ((has(store.azure.endpoint) && !store.azure.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ?
        [store.azure.endpoint].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] : 'az://') +
        store.azure.container + '/' + store.azure.?key.orValue('')) : has(store.gcs) ? ((has(store.gcs.endpoint) &&
        !store.gcs.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.gcs.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'gs://') + store.gcs.bucket + '/' + store.gcs.?key.orValue('')) :
        has(store.pvc) ? ('pvc://' + store.pvc.claimName + '/' + store.pvc.?subPath.orValue('')) : '').filter(text, text !=
        ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ?
        value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size() && !value.matches(r'[\\x00-\\x1f]|(\\.|%2[eE]){2}'))))[0].map(value, 'store location ' + value + '
        (allowed: ' + (variables.limits.storeLocations.size() == 0 ? 'none' : variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: ifBackupExists
      expression: "has(variables.limits.ifBackupExists) ? [variables.limits.ifBackupExists.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?ifExists].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts,
        parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >=
        parts[0].size() + parts[1].size())))[0].map(value, 'spec.backup.ifExists ' + value + ' (allowed: ' +
        (variables.limits.ifBackupExists.size() == 0 ? 'none' : variables.limits.ifBackupExists.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeIdentities
      expression: "has(variables.limits.storeIdentities) ? [variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?destination, spec.?backup.?second.?destination,
        spec.?bootstrap.?restore.?source, spec.?recovery.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (has(store.s3.credentialsSecretRef) ? 'Secret' :
        store.s3.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' : 'Node') : has(store.azure) ?
        (has(store.azure.credentialsSecretRef) ? 'Secret' : store.azure.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' :
        'Node') : has(store.gcs) ? (has(store.gcs.credentialsSecretRef) ? 'Secret' : store.gcs.?serviceAccountName.orValue('') !=
        '' ? 'ServiceAccount' : 'Node') : '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store identity ' + value +
        ' (allowed: ' + (variables.limits.storeIdentities.size() == 0 ? 'none' : variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceAccounts
      expression: "has(variables.limits.serviceAccounts) ? [variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?destination, spec.?backup.?second.?destination,
        spec.?bootstrap.?restore.?source, spec.?recovery.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?serviceAccountName.orValue('')) : has(store.azure) ?
        (store.azure.?serviceAccountName.orValue('')) : has(store.gcs) ? (store.gcs.?serviceAccountName.orValue('')) :
        '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store ServiceAccount ' + value + ' (allowed: ' +
        (variables.limits.serviceAccounts.size() == 0 ? 'none' : variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: allowUsers
      expression: "has(variables.limits.allowUsers) ? (variables.limits.allowUsers || [[variables.was, variables.now].map(spec,
        spec.?auth.?allowUsers.orValue([]))].map(both, both[1].filter(value, !(value in both[0])))[0].size() == 0 ? [] :
        ['spec.auth.allowUsers (allowed: none)']) : []"
    - name: allowPlaintext
      expression: "has(variables.limits.allowPlaintext) ? (variables.limits.allowPlaintext || [[variables.was, variables.now].map(spec,
        [spec.?auth.?allowPlaintext.orValue(false)].filter(isOn, isOn))].map(both, both[1].filter(value, !(value in
        both[0])))[0].size() == 0 ? [] : ['spec.auth.allowPlaintext (allowed: none)']) : []"
    - name: problems
      expression: "params.spec.mode == 'Enforce' ? variables.versions + variables.replicas + variables.storageSize + variables.memory +
        variables.cpu + variables.storageClasses + variables.imageRepositories + variables.imageTagSuffixes +
        variables.imageDigests + variables.flags + variables.priorityClasses + variables.tolerations + variables.nodeLabels +
        variables.affinityNamespaces + variables.metadata + variables.issuers + variables.certificateNames +
        variables.serviceTypes + variables.serviceAnnotations + variables.secrets + variables.storeEndpoints +
        variables.storeLocations + variables.ifBackupExists + variables.storeIdentities + variables.serviceAccounts +
        variables.allowUsers + variables.allowPlaintext : variables.imageRepositories + variables.serviceAccounts"
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0 || (!(params.spec.mode == 'Enforce') &&
        !(dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))) &&
        authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed())"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['EtcdPolicy ' + params.metadata.name + ' does not allow' + (params.spec.mode == 'Enforce' ? '' : ' without
        permission to create Pods') + ': ' + variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000)
        + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdclusters-enforce-managed
spec:
  policyName: etcd-operator-policy-etcdclusters-enforce-managed
  validationActions:
    - Deny
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdclusters-enforce
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - etcdclusters
  matchConditions:
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: versions
      expression: "has(variables.limits.versions) ? [[variables.was, variables.now].map(spec, [spec.?version].filter(field,
        field.hasValue()).map(field, string(field.value())))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, [value.split('.')].map(parts, int(parts[0]) * 1000000 + int(parts[1]) * 1000 +
        int(parts[2]))[0] < [variables.limits.versions.?from.orValue('0.0.0').split('.')].map(parts, int(parts[0]) * 1000000 +
        int(parts[1]) * 1000 + int(parts[2]))[0] || [value.split('.')].map(parts, int(parts[0]) * 1000000 + int(parts[1]) * 1000 +
        int(parts[2]))[0] >= [variables.limits.versions.?below.orValue('999.0.0').split('.')].map(parts, int(parts[0]) * 1000000 +
        int(parts[1]) * 1000 + int(parts[2]))[0]).map(value, 'spec.version ' + value + ' (allowed: ' + ('from ' +
        variables.limits.versions.?from.orValue('0.0.0') + ', below ' + variables.limits.versions.?below.orValue('999.0.0')) +
        ')') : []"
    - name: replicas
      expression: "has(variables.limits.replicas) ? [variables.limits.replicas.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?replicas].filter(field, field.hasValue()).map(field, string(field.value())))].map(both, both[1].filter(value,
        !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] :
        value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size())))[0].map(value, 'spec.replicas ' + value + ' (allowed: ' + (variables.limits.replicas.size() == 0 ?
        'none' : variables.limits.replicas.map(pattern, string(pattern).replace('{namespace}', request.namespace)).join(', ')) +
        ')') : []"
    - name: storageSize
      expression: "has(variables.limits.storageSize) ? [[variables.was, variables.now].map(spec, [spec.?storage.?size,
        spec.?storage.?growUpTo, spec.?helperPods.?proofVolume.?minSize].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        quantity(value).compareTo(quantity(string(variables.limits.storageSize))) > 0).map(value, 'volume size ' + value + '
        (allowed: ' + ('at most ' + string(variables.limits.storageSize)) + ')') : []"
    - name: memory
      expression: "has(variables.limits.memory) ? [[variables.was, variables.now].map(spec, [spec.?resources.?requests.?memory,
        spec.?resources.?limits.?memory, spec.?helperPods.?resources.?requests.?memory,
        spec.?helperPods.?resources.?limits.?memory].filter(field, field.hasValue()).map(field, string(field.value())))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value,
        quantity(value).compareTo(quantity(string(variables.limits.memory))) > 0).map(value, 'memory request or limit ' + value +
        ' (allowed: ' + ('at most ' + string(variables.limits.memory)) + ')') : []"
    - name: cpu
      expression: "has(variables.limits.cpu) ? [[variables.was, variables.now].map(spec, [spec.?resources.?requests.?cpu,
        spec.?resources.?limits.?cpu, spec.?helperPods.?resources.?requests.?cpu,
        spec.?helperPods.?resources.?limits.?cpu].filter(field, field.hasValue()).map(field, string(field.value())))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value,
        quantity(value).compareTo(quantity(string(variables.limits.cpu))) > 0).map(value, 'CPU request or limit ' + value + '
        (allowed: ' + ('at most ' + string(variables.limits.cpu)) + ')') : []"
    - name: storageClasses
      expression: "has(variables.limits.storageClasses) ? [variables.limits.storageClasses.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?storage.?storageClassName,
        spec.?helperPods.?proofVolume.?storageClassName].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts,
        parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >=
        parts[0].size() + parts[1].size())))[0].map(value, 'StorageClass ' + value + ' (allowed: ' +
        (variables.limits.storageClasses.size() == 0 ? 'none' : variables.limits.storageClasses.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: imageRepositories
      expression: "has(variables.limits.imageRepositories) ? [variables.limits.imageRepositories.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?image.?repository, spec.?imageRepository].filter(field,
        field.hasValue()).map(field, string(field.value())))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1] == '' || [\"/\"].all(mark,
        value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value, 'spec.image.repository ' + value +
        ' (allowed: ' + (variables.limits.imageRepositories.size() == 0 ? 'none' : variables.limits.imageRepositories.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: imageTagSuffixes
      expression: "has(variables.limits.imageTagSuffixes) ? [variables.limits.imageTagSuffixes.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?imageTagSuffix.orValue('')].filter(suffix, suffix != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size())))[0].map(value, 'spec.imageTagSuffix ' + value + ' (allowed: ' +
        (variables.limits.imageTagSuffixes.size() == 0 ? 'none' : variables.limits.imageTagSuffixes.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: imageDigests
      expression: "has(variables.limits.imageDigests) ? [variables.limits.imageDigests.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?image.?digests.orValue({})].map(digests, digests.map(tag, string(tag) +
        '@' + string(digests[tag])))[0])].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'spec.image.digests ' + value + ' (allowed: ' +
        (variables.limits.imageDigests.size() == 0 ? 'none' : variables.limits.imageDigests.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: flags
      expression: "has(variables.limits.flags) ? [variables.limits.flags.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?options.orValue({}).map(name, {'quotaBackendBytes': 'quota-backend-bytes', 'autoCompactionMode':
        'auto-compaction-mode', 'autoCompactionRetention': 'auto-compaction-retention', 'snapshotCount': 'snapshot-count',
        'maxRequestBytes': 'max-request-bytes', 'logLevel': 'log-level', 'electionTimeoutMilliseconds': 'election-timeout',
        'maxTxnOps': 'max-txn-ops', 'watchProgressNotifyInterval': 'watch-progress-notify-interval', 'tlsMinVersion':
        'tls-min-version', 'cipherSuites': 'cipher-suites', 'authTokenTTLSeconds': 'auth-token-ttl', 'grpcKeepaliveInterval':
        'grpc-keepalive-interval', 'grpcKeepaliveTimeout': 'grpc-keepalive-timeout', 'grpcKeepaliveMinTime':
        'grpc-keepalive-min-time', 'backendFreelistType': 'backend-bbolt-freelist-type', 'metrics': 'metrics',
        'heartbeatIntervalMilliseconds': 'heartbeat-interval'}[name]) + spec.?extraArgs.orValue({}).map(flag,
        string(flag).replace('experimental-', '')))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'etcd flag ' + value + ' (allowed: ' +
        (variables.limits.flags.size() == 0 ? 'none' : variables.limits.flags.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).join(', ')) + ')') : []"
    - name: priorityClasses
      expression: "has(variables.limits.priorityClasses) ? [variables.limits.priorityClasses.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?priorityClassName].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts,
        parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >=
        parts[0].size() + parts[1].size())))[0].map(value, 'spec.priorityClassName ' + value + ' (allowed: ' +
        (variables.limits.priorityClasses.size() == 0 ? 'none' : variables.limits.priorityClasses.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: tolerations
      expression: "has(variables.limits.tolerations) ? [variables.limits.tolerations.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?tolerations.orValue([]).map(each, each.?key.orValue('') == '' ? '*' : each.key))].map(both, both[1].filter(value,
        !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] :
        value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value,
        'spec.tolerations ' + value + ' (allowed: ' + (variables.limits.tolerations.size() == 0 ? 'none' :
        variables.limits.tolerations.map(pattern, string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') :
        []"
    - name: nodeLabels
      expression: "has(variables.limits.nodeLabels) ? [variables.limits.nodeLabels.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?nodeSelector.orValue({}).map(key, key) +
        spec.?affinity.?nodeAffinity.?requiredDuringSchedulingIgnoredDuringExecution.?nodeSelectorTerms.orValue([]).map(term,
        term.?matchExpressions.orValue([]).map(rule, string(rule.key)) + term.?matchFields.orValue([]).map(rule,
        string(rule.key))).map(list, list.join(' ')).join(' ').split(' ').filter(text, text != '') +
        spec.?affinity.?nodeAffinity.?preferredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.preference).map(term, term.?matchExpressions.orValue([]).map(rule, string(rule.key)) +
        term.?matchFields.orValue([]).map(rule, string(rule.key))).map(list, list.join(' ')).join(' ').split(' ').filter(text,
        text != ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size()
        == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size() && (parts[1] == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] +
        parts[1]).split(mark).size())))))[0].map(value, 'spec.nodeSelector or spec.affinity node label ' + value + ' (allowed: ' +
        (variables.limits.nodeLabels.size() == 0 ? 'none' : variables.limits.nodeLabels.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: affinityNamespaces
      expression: "has(variables.limits.affinityNamespaces) ? [variables.limits.affinityNamespaces.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec,
        spec.?affinity.?podAffinity.?requiredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.?namespaces.orValue([]).map(name, string(name)) + (has(term.namespaceSelector) ? ['*'] : [])).map(list, list.join('
        ')).join(' ').split(' ').filter(text, text != '') +
        spec.?affinity.?podAffinity.?preferredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.podAffinityTerm).map(term, term.?namespaces.orValue([]).map(name, string(name)) + (has(term.namespaceSelector) ?
        ['*'] : [])).map(list, list.join(' ')).join(' ').split(' ').filter(text, text != '') +
        spec.?affinity.?podAntiAffinity.?requiredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.?namespaces.orValue([]).map(name, string(name)) + (has(term.namespaceSelector) ? ['*'] : [])).map(list, list.join('
        ')).join(' ').split(' ').filter(text, text != '') +
        spec.?affinity.?podAntiAffinity.?preferredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.podAffinityTerm).map(term, term.?namespaces.orValue([]).map(name, string(name)) + (has(term.namespaceSelector) ?
        ['*'] : [])).map(list, list.join(' ')).join(' ').split(' ').filter(text, text != ''))].map(both, both[1].filter(value,
        !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] :
        value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size())))[0].map(value, 'spec.affinity namespace ' + value + ' (allowed: ' +
        (variables.limits.affinityNamespaces.size() == 0 ? 'none' : variables.limits.affinityNamespaces.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: metadata
      expression: "has(variables.limits.metadata) ? [variables.limits.metadata.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?additionalMetadata.?labels.orValue({}).map(key, key) + spec.?additionalMetadata.?annotations.orValue({}).map(key,
        key) + spec.?podMetadata.?labels.orValue({}).map(key, key) + spec.?podMetadata.?annotations.orValue({}).map(key,
        key))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ?
        value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size() && (parts[1] == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] +
        parts[1]).split(mark).size())))))[0].map(value, 'spec.podMetadata or spec.additionalMetadata key ' + value + ' (allowed: '
        + (variables.limits.metadata.size() == 0 ? 'none' : variables.limits.metadata.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: issuers
      expression: "has(variables.limits.issuers) ? [variables.limits.issuers.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?tls.?client.?certManager.?serverIssuerRef, spec.?tls.?client.?certManager.?operatorClientIssuerRef,
        spec.?tls.?peer.?certManager.?issuerRef].filter(issuer, issuer.hasValue()).map(issuer, issuer.value()).map(issuer,
        (issuer.?group.orValue('cert-manager.io') == 'cert-manager.io' ? issuer.?kind.orValue('Issuer') :
        string(issuer.?kind.orValue('Issuer')).lowerAscii() + '.' + issuer.group) + '/' + issuer.name) +
        (spec.?tls.?managed.orValue(false) ? ['Issuer/managed'] : []))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1] == '' || [\"/\"].all(mark,
        value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value, 'spec.tls issuer ' + value + '
        (allowed: ' + (variables.limits.issuers.size() == 0 ? 'none' : variables.limits.issuers.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: certificateNames
      expression: "has(variables.limits.certificateNames) ? [variables.limits.certificateNames.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, spec.?tls.?client.?certManager.?dnsNames.orValue([]).map(name, string(name)) +
        spec.?tls.?client.?certManager.?ipAddresses.orValue([]).map(name, string(name)) +
        spec.?externalService.?names.orValue([]).map(name, string(name)))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1] == '' || (parts[0] == '' ? [] :
        [\".\"]).all(mark, value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value,
        'spec.tls.client.certManager or spec.externalService name ' + value + ' (allowed: ' +
        (variables.limits.certificateNames.size() == 0 ? 'none' : variables.limits.certificateNames.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceTypes
      expression: "has(variables.limits.serviceTypes) ? [variables.limits.serviceTypes.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?externalService.?type].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts,
        parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >=
        parts[0].size() + parts[1].size())))[0].map(value, 'spec.externalService.type ' + value + ' (allowed: ' +
        (variables.limits.serviceTypes.size() == 0 ? 'none' : variables.limits.serviceTypes.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceAnnotations
      expression: "has(variables.limits.serviceAnnotations) ? [variables.limits.serviceAnnotations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, spec.?externalService.?annotations.orValue({}).map(key, key))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value,
        'spec.externalService annotation ' + value + ' (allowed: ' + (variables.limits.serviceAnnotations.size() == 0 ? 'none' :
        variables.limits.serviceAnnotations.map(pattern, string(pattern).replace('{namespace}', request.namespace)).join(', ')) +
        ')') : []"
    - name: secrets
      expression: "has(variables.limits.secrets) ? [variables.limits.secrets.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?tls.?client.?serverSecretRef.?name, spec.?tls.?client.?operatorClientSecretRef.?name,
        spec.?tls.?client.?gatewayClientSecretRef.?name, spec.?tls.?peer.?secretRef.?name,
        spec.?auth.?rootCredentialsSecretRef.?name, spec.?auth.?jwt.?secretRef.?name].filter(field, field.hasValue()).map(field,
        string(field.value())) + spec.?imagePullSecrets.orValue([]).map(secret, secret.?name.orValue('')).filter(name, name != '')
        + [spec.?backup.?destination, spec.?backup.?second.?destination, spec.?bootstrap.?restore.?source,
        spec.?recovery.?source].filter(store, store.hasValue()).map(store, store.value()).map(store,
        [store.?s3.?credentialsSecretRef.?name, store.?s3.?caBundleSecretRef.?name, store.?azure.?credentialsSecretRef.?name,
        store.?azure.?caBundleSecretRef.?name, store.?gcs.?credentialsSecretRef.?name, store.?gcs.?caBundleSecretRef.?name,
        store.?encryption.?keySecretRef.?name].filter(field, field.hasValue()).map(field, string(field.value()))).map(list,
        list.join(' ')).join(' ').split(' ').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'Secret ' + value + '
        (allowed: ' + (variables.limits.secrets.size() == 0 ? 'none' : variables.limits.secrets.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeEndpoints
      expression: "has(variables.limits.storeEndpoints) ? [variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?destination, spec.?backup.?second.?destination,
        spec.?bootstrap.?restore.?source, spec.?recovery.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?endpoint.orValue('https://storage.googleapis.com')) :
        has(store.azure) ? (store.azure.?endpoint.orValue('https://storage.googleapis.com')) : has(store.gcs) ?
        (store.gcs.?endpoint.orValue('https://storage.googleapis.com')) : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\":\",\"/\",\"?\",\"#\"].all(mark, value.split(mark).size() == (parts[0] + parts[1] + (parts.exists(part,
        part.contains('://')) ? '' : '://')).split(mark).size())) &&
        !value.matches(r'[\\x00-\\x20\\\\@]|:///|/(\\.|%2[eE]){1,2}([/?#]|$)'))))[0].map(value, 'store endpoint ' + value + '
        (allowed: ' + (variables.limits.storeEndpoints.size() == 0 ? 'none' : variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeLocations
      expression: "has(variables.limits.storeLocations) ? [variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?destination, spec.?backup.?second.?destination].filter(store,
        store.hasValue()).map(store, store.value()).map(store, has(store.s3) ? ((has(store.s3.endpoint) &&
        !store.s3.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.s3.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 's3://') + store.s3.bucket + '/' + [[store.s3.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.azure) ? ((has(store.azure.endpoint) &&
        !store.azure.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.azure.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'az://') + store.azure.container + '/' +
        [[store.azure.?key.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : has(store.gcs) ? ((has(store.gcs.endpoint) &&
        !store.gcs.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.gcs.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'gs://') + store.gcs.bucket + '/' + [[store.gcs.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.pvc) ? ('pvc://' + store.pvc.claimName + '/' +
        [[store.pvc.?subPath.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : '').filter(text, text != '') +
        [spec.?bootstrap.?restore.?source, spec.?recovery.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? ((has(store.s3.endpoint) &&
        !store.s3.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.s3.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 's3://') + store.s3.bucket + '/' + store.s3.?key.orValue('')) :
        has(store.azure) ? ((has(store.azure.endpoint) && !store.azure.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ?
        [store.azure.endpoint].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] : 'az://') +
        store.azure.container + '/' + store.azure.?key.orValue('')) : has(store.gcs) ? ((has(store.gcs.endpoint) &&
        !store.gcs.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.gcs.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'gs://') + store.gcs.bucket + '/' + store.gcs.?key.orValue('')) :
        has(store.pvc) ? ('pvc://' + store.pvc.claimName + '/' + store.pvc.?subPath.orValue('')) : '').filter(text, text !=
        ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ?
        value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size() && !value.matches(r'[\\x00-\\x1f]|(\\.|%2[eE]){2}'))))[0].map(value, 'store location ' + value + '
        (allowed: ' + (variables.limits.storeLocations.size() == 0 ? 'none' : variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: ifBackupExists
      expression: "has(variables.limits.ifBackupExists) ? [variables.limits.ifBackupExists.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?ifExists].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts,
        parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >=
        parts[0].size() + parts[1].size())))[0].map(value, 'spec.backup.ifExists ' + value + ' (allowed: ' +
        (variables.limits.ifBackupExists.size() == 0 ? 'none' : variables.limits.ifBackupExists.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeIdentities
      expression: "has(variables.limits.storeIdentities) ? [variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?destination, spec.?backup.?second.?destination,
        spec.?bootstrap.?restore.?source, spec.?recovery.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (has(store.s3.credentialsSecretRef) ? 'Secret' :
        store.s3.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' : 'Node') : has(store.azure) ?
        (has(store.azure.credentialsSecretRef) ? 'Secret' : store.azure.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' :
        'Node') : has(store.gcs) ? (has(store.gcs.credentialsSecretRef) ? 'Secret' : store.gcs.?serviceAccountName.orValue('') !=
        '' ? 'ServiceAccount' : 'Node') : '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store identity ' + value +
        ' (allowed: ' + (variables.limits.storeIdentities.size() == 0 ? 'none' : variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceAccounts
      expression: "has(variables.limits.serviceAccounts) ? [variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?destination, spec.?backup.?second.?destination,
        spec.?bootstrap.?restore.?source, spec.?recovery.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?serviceAccountName.orValue('')) : has(store.azure) ?
        (store.azure.?serviceAccountName.orValue('')) : has(store.gcs) ? (store.gcs.?serviceAccountName.orValue('')) :
        '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store ServiceAccount ' + value + ' (allowed: ' +
        (variables.limits.serviceAccounts.size() == 0 ? 'none' : variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: allowUsers
      expression: "has(variables.limits.allowUsers) ? (variables.limits.allowUsers || [[variables.was, variables.now].map(spec,
        spec.?auth.?allowUsers.orValue([]))].map(both, both[1].filter(value, !(value in both[0])))[0].size() == 0 ? [] :
        ['spec.auth.allowUsers (allowed: none)']) : []"
    - name: allowPlaintext
      expression: "has(variables.limits.allowPlaintext) ? (variables.limits.allowPlaintext || [[variables.was, variables.now].map(spec,
        [spec.?auth.?allowPlaintext.orValue(false)].filter(isOn, isOn))].map(both, both[1].filter(value, !(value in
        both[0])))[0].size() == 0 ? [] : ['spec.auth.allowPlaintext (allowed: none)']) : []"
    - name: problems
      expression: "params.spec.mode == 'Enforce' ? variables.versions + variables.replicas + variables.storageSize + variables.memory +
        variables.cpu + variables.storageClasses + variables.imageRepositories + variables.imageTagSuffixes +
        variables.imageDigests + variables.flags + variables.priorityClasses + variables.tolerations + variables.nodeLabels +
        variables.affinityNamespaces + variables.metadata + variables.issuers + variables.certificateNames +
        variables.serviceTypes + variables.serviceAnnotations + variables.secrets + variables.storeEndpoints +
        variables.storeLocations + variables.ifBackupExists + variables.storeIdentities + variables.serviceAccounts +
        variables.allowUsers + variables.allowPlaintext : variables.imageRepositories + variables.serviceAccounts"
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0 || (!(params.spec.mode == 'Enforce') &&
        !(dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))) &&
        authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed())"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['EtcdPolicy ' + params.metadata.name + ' does not allow' + (params.spec.mode == 'Enforce' ? '' : ' without
        permission to create Pods') + ': ' + variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000)
        + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdclusters-enforce
spec:
  policyName: etcd-operator-policy-etcdclusters-enforce
  validationActions:
    - Deny
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdclusters-audit
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - etcdclusters
  matchConditions:
    - name: mode
      expression: params.spec.mode == 'Audit'
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: versions
      expression: "has(variables.limits.versions) ? [[variables.was, variables.now].map(spec, [spec.?version].filter(field,
        field.hasValue()).map(field, string(field.value())))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, [value.split('.')].map(parts, int(parts[0]) * 1000000 + int(parts[1]) * 1000 +
        int(parts[2]))[0] < [variables.limits.versions.?from.orValue('0.0.0').split('.')].map(parts, int(parts[0]) * 1000000 +
        int(parts[1]) * 1000 + int(parts[2]))[0] || [value.split('.')].map(parts, int(parts[0]) * 1000000 + int(parts[1]) * 1000 +
        int(parts[2]))[0] >= [variables.limits.versions.?below.orValue('999.0.0').split('.')].map(parts, int(parts[0]) * 1000000 +
        int(parts[1]) * 1000 + int(parts[2]))[0]).map(value, 'spec.version ' + value + ' (allowed: ' + ('from ' +
        variables.limits.versions.?from.orValue('0.0.0') + ', below ' + variables.limits.versions.?below.orValue('999.0.0')) +
        ')') : []"
    - name: replicas
      expression: "has(variables.limits.replicas) ? [variables.limits.replicas.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?replicas].filter(field, field.hasValue()).map(field, string(field.value())))].map(both, both[1].filter(value,
        !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] :
        value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size())))[0].map(value, 'spec.replicas ' + value + ' (allowed: ' + (variables.limits.replicas.size() == 0 ?
        'none' : variables.limits.replicas.map(pattern, string(pattern).replace('{namespace}', request.namespace)).join(', ')) +
        ')') : []"
    - name: storageSize
      expression: "has(variables.limits.storageSize) ? [[variables.was, variables.now].map(spec, [spec.?storage.?size,
        spec.?storage.?growUpTo, spec.?helperPods.?proofVolume.?minSize].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        quantity(value).compareTo(quantity(string(variables.limits.storageSize))) > 0).map(value, 'volume size ' + value + '
        (allowed: ' + ('at most ' + string(variables.limits.storageSize)) + ')') : []"
    - name: memory
      expression: "has(variables.limits.memory) ? [[variables.was, variables.now].map(spec, [spec.?resources.?requests.?memory,
        spec.?resources.?limits.?memory, spec.?helperPods.?resources.?requests.?memory,
        spec.?helperPods.?resources.?limits.?memory].filter(field, field.hasValue()).map(field, string(field.value())))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value,
        quantity(value).compareTo(quantity(string(variables.limits.memory))) > 0).map(value, 'memory request or limit ' + value +
        ' (allowed: ' + ('at most ' + string(variables.limits.memory)) + ')') : []"
    - name: cpu
      expression: "has(variables.limits.cpu) ? [[variables.was, variables.now].map(spec, [spec.?resources.?requests.?cpu,
        spec.?resources.?limits.?cpu, spec.?helperPods.?resources.?requests.?cpu,
        spec.?helperPods.?resources.?limits.?cpu].filter(field, field.hasValue()).map(field, string(field.value())))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value,
        quantity(value).compareTo(quantity(string(variables.limits.cpu))) > 0).map(value, 'CPU request or limit ' + value + '
        (allowed: ' + ('at most ' + string(variables.limits.cpu)) + ')') : []"
    - name: storageClasses
      expression: "has(variables.limits.storageClasses) ? [variables.limits.storageClasses.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?storage.?storageClassName,
        spec.?helperPods.?proofVolume.?storageClassName].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts,
        parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >=
        parts[0].size() + parts[1].size())))[0].map(value, 'StorageClass ' + value + ' (allowed: ' +
        (variables.limits.storageClasses.size() == 0 ? 'none' : variables.limits.storageClasses.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: imageRepositories
      expression: "has(variables.limits.imageRepositories) ? [variables.limits.imageRepositories.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?image.?repository, spec.?imageRepository].filter(field,
        field.hasValue()).map(field, string(field.value())))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1] == '' || [\"/\"].all(mark,
        value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value, 'spec.image.repository ' + value +
        ' (allowed: ' + (variables.limits.imageRepositories.size() == 0 ? 'none' : variables.limits.imageRepositories.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: imageTagSuffixes
      expression: "has(variables.limits.imageTagSuffixes) ? [variables.limits.imageTagSuffixes.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?imageTagSuffix.orValue('')].filter(suffix, suffix != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size())))[0].map(value, 'spec.imageTagSuffix ' + value + ' (allowed: ' +
        (variables.limits.imageTagSuffixes.size() == 0 ? 'none' : variables.limits.imageTagSuffixes.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: imageDigests
      expression: "has(variables.limits.imageDigests) ? [variables.limits.imageDigests.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?image.?digests.orValue({})].map(digests, digests.map(tag, string(tag) +
        '@' + string(digests[tag])))[0])].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'spec.image.digests ' + value + ' (allowed: ' +
        (variables.limits.imageDigests.size() == 0 ? 'none' : variables.limits.imageDigests.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: flags
      expression: "has(variables.limits.flags) ? [variables.limits.flags.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?options.orValue({}).map(name, {'quotaBackendBytes': 'quota-backend-bytes', 'autoCompactionMode':
        'auto-compaction-mode', 'autoCompactionRetention': 'auto-compaction-retention', 'snapshotCount': 'snapshot-count',
        'maxRequestBytes': 'max-request-bytes', 'logLevel': 'log-level', 'electionTimeoutMilliseconds': 'election-timeout',
        'maxTxnOps': 'max-txn-ops', 'watchProgressNotifyInterval': 'watch-progress-notify-interval', 'tlsMinVersion':
        'tls-min-version', 'cipherSuites': 'cipher-suites', 'authTokenTTLSeconds': 'auth-token-ttl', 'grpcKeepaliveInterval':
        'grpc-keepalive-interval', 'grpcKeepaliveTimeout': 'grpc-keepalive-timeout', 'grpcKeepaliveMinTime':
        'grpc-keepalive-min-time', 'backendFreelistType': 'backend-bbolt-freelist-type', 'metrics': 'metrics',
        'heartbeatIntervalMilliseconds': 'heartbeat-interval'}[name]) + spec.?extraArgs.orValue({}).map(flag,
        string(flag).replace('experimental-', '')))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'etcd flag ' + value + ' (allowed: ' +
        (variables.limits.flags.size() == 0 ? 'none' : variables.limits.flags.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).join(', ')) + ')') : []"
    - name: priorityClasses
      expression: "has(variables.limits.priorityClasses) ? [variables.limits.priorityClasses.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?priorityClassName].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts,
        parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >=
        parts[0].size() + parts[1].size())))[0].map(value, 'spec.priorityClassName ' + value + ' (allowed: ' +
        (variables.limits.priorityClasses.size() == 0 ? 'none' : variables.limits.priorityClasses.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: tolerations
      expression: "has(variables.limits.tolerations) ? [variables.limits.tolerations.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?tolerations.orValue([]).map(each, each.?key.orValue('') == '' ? '*' : each.key))].map(both, both[1].filter(value,
        !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] :
        value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value,
        'spec.tolerations ' + value + ' (allowed: ' + (variables.limits.tolerations.size() == 0 ? 'none' :
        variables.limits.tolerations.map(pattern, string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') :
        []"
    - name: nodeLabels
      expression: "has(variables.limits.nodeLabels) ? [variables.limits.nodeLabels.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?nodeSelector.orValue({}).map(key, key) +
        spec.?affinity.?nodeAffinity.?requiredDuringSchedulingIgnoredDuringExecution.?nodeSelectorTerms.orValue([]).map(term,
        term.?matchExpressions.orValue([]).map(rule, string(rule.key)) + term.?matchFields.orValue([]).map(rule,
        string(rule.key))).map(list, list.join(' ')).join(' ').split(' ').filter(text, text != '') +
        spec.?affinity.?nodeAffinity.?preferredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.preference).map(term, term.?matchExpressions.orValue([]).map(rule, string(rule.key)) +
        term.?matchFields.orValue([]).map(rule, string(rule.key))).map(list, list.join(' ')).join(' ').split(' ').filter(text,
        text != ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size()
        == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size() && (parts[1] == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] +
        parts[1]).split(mark).size())))))[0].map(value, 'spec.nodeSelector or spec.affinity node label ' + value + ' (allowed: ' +
        (variables.limits.nodeLabels.size() == 0 ? 'none' : variables.limits.nodeLabels.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: affinityNamespaces
      expression: "has(variables.limits.affinityNamespaces) ? [variables.limits.affinityNamespaces.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec,
        spec.?affinity.?podAffinity.?requiredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.?namespaces.orValue([]).map(name, string(name)) + (has(term.namespaceSelector) ? ['*'] : [])).map(list, list.join('
        ')).join(' ').split(' ').filter(text, text != '') +
        spec.?affinity.?podAffinity.?preferredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.podAffinityTerm).map(term, term.?namespaces.orValue([]).map(name, string(name)) + (has(term.namespaceSelector) ?
        ['*'] : [])).map(list, list.join(' ')).join(' ').split(' ').filter(text, text != '') +
        spec.?affinity.?podAntiAffinity.?requiredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.?namespaces.orValue([]).map(name, string(name)) + (has(term.namespaceSelector) ? ['*'] : [])).map(list, list.join('
        ')).join(' ').split(' ').filter(text, text != '') +
        spec.?affinity.?podAntiAffinity.?preferredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term,
        term.podAffinityTerm).map(term, term.?namespaces.orValue([]).map(name, string(name)) + (has(term.namespaceSelector) ?
        ['*'] : [])).map(list, list.join(' ')).join(' ').split(' ').filter(text, text != ''))].map(both, both[1].filter(value,
        !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] :
        value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size())))[0].map(value, 'spec.affinity namespace ' + value + ' (allowed: ' +
        (variables.limits.affinityNamespaces.size() == 0 ? 'none' : variables.limits.affinityNamespaces.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: metadata
      expression: "has(variables.limits.metadata) ? [variables.limits.metadata.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?additionalMetadata.?labels.orValue({}).map(key, key) + spec.?additionalMetadata.?annotations.orValue({}).map(key,
        key) + spec.?podMetadata.?labels.orValue({}).map(key, key) + spec.?podMetadata.?annotations.orValue({}).map(key,
        key))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ?
        value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size() && (parts[1] == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] +
        parts[1]).split(mark).size())))))[0].map(value, 'spec.podMetadata or spec.additionalMetadata key ' + value + ' (allowed: '
        + (variables.limits.metadata.size() == 0 ? 'none' : variables.limits.metadata.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: issuers
      expression: "has(variables.limits.issuers) ? [variables.limits.issuers.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?tls.?client.?certManager.?serverIssuerRef, spec.?tls.?client.?certManager.?operatorClientIssuerRef,
        spec.?tls.?peer.?certManager.?issuerRef].filter(issuer, issuer.hasValue()).map(issuer, issuer.value()).map(issuer,
        (issuer.?group.orValue('cert-manager.io') == 'cert-manager.io' ? issuer.?kind.orValue('Issuer') :
        string(issuer.?kind.orValue('Issuer')).lowerAscii() + '.' + issuer.group) + '/' + issuer.name) +
        (spec.?tls.?managed.orValue(false) ? ['Issuer/managed'] : []))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1] == '' || [\"/\"].all(mark,
        value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value, 'spec.tls issuer ' + value + '
        (allowed: ' + (variables.limits.issuers.size() == 0 ? 'none' : variables.limits.issuers.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: certificateNames
      expression: "has(variables.limits.certificateNames) ? [variables.limits.certificateNames.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, spec.?tls.?client.?certManager.?dnsNames.orValue([]).map(name, string(name)) +
        spec.?tls.?client.?certManager.?ipAddresses.orValue([]).map(name, string(name)) +
        spec.?externalService.?names.orValue([]).map(name, string(name)))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1] == '' || (parts[0] == '' ? [] :
        [\".\"]).all(mark, value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value,
        'spec.tls.client.certManager or spec.externalService name ' + value + ' (allowed: ' +
        (variables.limits.certificateNames.size() == 0 ? 'none' : variables.limits.certificateNames.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceTypes
      expression: "has(variables.limits.serviceTypes) ? [variables.limits.serviceTypes.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?externalService.?type].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts,
        parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >=
        parts[0].size() + parts[1].size())))[0].map(value, 'spec.externalService.type ' + value + ' (allowed: ' +
        (variables.limits.serviceTypes.size() == 0 ? 'none' : variables.limits.serviceTypes.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceAnnotations
      expression: "has(variables.limits.serviceAnnotations) ? [variables.limits.serviceAnnotations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, spec.?externalService.?annotations.orValue({}).map(key, key))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value,
        'spec.externalService annotation ' + value + ' (allowed: ' + (variables.limits.serviceAnnotations.size() == 0 ? 'none' :
        variables.limits.serviceAnnotations.map(pattern, string(pattern).replace('{namespace}', request.namespace)).join(', ')) +
        ')') : []"
    - name: secrets
      expression: "has(variables.limits.secrets) ? [variables.limits.secrets.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?tls.?client.?serverSecretRef.?name, spec.?tls.?client.?operatorClientSecretRef.?name,
        spec.?tls.?client.?gatewayClientSecretRef.?name, spec.?tls.?peer.?secretRef.?name,
        spec.?auth.?rootCredentialsSecretRef.?name, spec.?auth.?jwt.?secretRef.?name].filter(field, field.hasValue()).map(field,
        string(field.value())) + spec.?imagePullSecrets.orValue([]).map(secret, secret.?name.orValue('')).filter(name, name != '')
        + [spec.?backup.?destination, spec.?backup.?second.?destination, spec.?bootstrap.?restore.?source,
        spec.?recovery.?source].filter(store, store.hasValue()).map(store, store.value()).map(store,
        [store.?s3.?credentialsSecretRef.?name, store.?s3.?caBundleSecretRef.?name, store.?azure.?credentialsSecretRef.?name,
        store.?azure.?caBundleSecretRef.?name, store.?gcs.?credentialsSecretRef.?name, store.?gcs.?caBundleSecretRef.?name,
        store.?encryption.?keySecretRef.?name].filter(field, field.hasValue()).map(field, string(field.value()))).map(list,
        list.join(' ')).join(' ').split(' ').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'Secret ' + value + '
        (allowed: ' + (variables.limits.secrets.size() == 0 ? 'none' : variables.limits.secrets.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeEndpoints
      expression: "has(variables.limits.storeEndpoints) ? [variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?destination, spec.?backup.?second.?destination,
        spec.?bootstrap.?restore.?source, spec.?recovery.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?endpoint.orValue('https://storage.googleapis.com')) :
        has(store.azure) ? (store.azure.?endpoint.orValue('https://storage.googleapis.com')) : has(store.gcs) ?
        (store.gcs.?endpoint.orValue('https://storage.googleapis.com')) : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\":\",\"/\",\"?\",\"#\"].all(mark, value.split(mark).size() == (parts[0] + parts[1] + (parts.exists(part,
        part.contains('://')) ? '' : '://')).split(mark).size())) &&
        !value.matches(r'[\\x00-\\x20\\\\@]|:///|/(\\.|%2[eE]){1,2}([/?#]|$)'))))[0].map(value, 'store endpoint ' + value + '
        (allowed: ' + (variables.limits.storeEndpoints.size() == 0 ? 'none' : variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeLocations
      expression: "has(variables.limits.storeLocations) ? [variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?destination, spec.?backup.?second.?destination].filter(store,
        store.hasValue()).map(store, store.value()).map(store, has(store.s3) ? ((has(store.s3.endpoint) &&
        !store.s3.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.s3.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 's3://') + store.s3.bucket + '/' + [[store.s3.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.azure) ? ((has(store.azure.endpoint) &&
        !store.azure.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.azure.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'az://') + store.azure.container + '/' +
        [[store.azure.?key.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : has(store.gcs) ? ((has(store.gcs.endpoint) &&
        !store.gcs.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.gcs.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'gs://') + store.gcs.bucket + '/' + [[store.gcs.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.pvc) ? ('pvc://' + store.pvc.claimName + '/' +
        [[store.pvc.?subPath.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : '').filter(text, text != '') +
        [spec.?bootstrap.?restore.?source, spec.?recovery.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? ((has(store.s3.endpoint) &&
        !store.s3.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.s3.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 's3://') + store.s3.bucket + '/' + store.s3.?key.orValue('')) :
        has(store.azure) ? ((has(store.azure.endpoint) && !store.azure.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ?
        [store.azure.endpoint].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] : 'az://') +
        store.azure.container + '/' + store.azure.?key.orValue('')) : has(store.gcs) ? ((has(store.gcs.endpoint) &&
        !store.gcs.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.gcs.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'gs://') + store.gcs.bucket + '/' + store.gcs.?key.orValue('')) :
        has(store.pvc) ? ('pvc://' + store.pvc.claimName + '/' + store.pvc.?subPath.orValue('')) : '').filter(text, text !=
        ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ?
        value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size() && !value.matches(r'[\\x00-\\x1f]|(\\.|%2[eE]){2}'))))[0].map(value, 'store location ' + value + '
        (allowed: ' + (variables.limits.storeLocations.size() == 0 ? 'none' : variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: ifBackupExists
      expression: "has(variables.limits.ifBackupExists) ? [variables.limits.ifBackupExists.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?ifExists].filter(field, field.hasValue()).map(field,
        string(field.value())))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts,
        parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >=
        parts[0].size() + parts[1].size())))[0].map(value, 'spec.backup.ifExists ' + value + ' (allowed: ' +
        (variables.limits.ifBackupExists.size() == 0 ? 'none' : variables.limits.ifBackupExists.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeIdentities
      expression: "has(variables.limits.storeIdentities) ? [variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?destination, spec.?backup.?second.?destination,
        spec.?bootstrap.?restore.?source, spec.?recovery.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (has(store.s3.credentialsSecretRef) ? 'Secret' :
        store.s3.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' : 'Node') : has(store.azure) ?
        (has(store.azure.credentialsSecretRef) ? 'Secret' : store.azure.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' :
        'Node') : has(store.gcs) ? (has(store.gcs.credentialsSecretRef) ? 'Secret' : store.gcs.?serviceAccountName.orValue('') !=
        '' ? 'ServiceAccount' : 'Node') : '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store identity ' + value +
        ' (allowed: ' + (variables.limits.storeIdentities.size() == 0 ? 'none' : variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceAccounts
      expression: "has(variables.limits.serviceAccounts) ? [variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?backup.?destination, spec.?backup.?second.?destination,
        spec.?bootstrap.?restore.?source, spec.?recovery.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?serviceAccountName.orValue('')) : has(store.azure) ?
        (store.azure.?serviceAccountName.orValue('')) : has(store.gcs) ? (store.gcs.?serviceAccountName.orValue('')) :
        '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store ServiceAccount ' + value + ' (allowed: ' +
        (variables.limits.serviceAccounts.size() == 0 ? 'none' : variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: allowUsers
      expression: "has(variables.limits.allowUsers) ? (variables.limits.allowUsers || [[variables.was, variables.now].map(spec,
        spec.?auth.?allowUsers.orValue([]))].map(both, both[1].filter(value, !(value in both[0])))[0].size() == 0 ? [] :
        ['spec.auth.allowUsers (allowed: none)']) : []"
    - name: allowPlaintext
      expression: "has(variables.limits.allowPlaintext) ? (variables.limits.allowPlaintext || [[variables.was, variables.now].map(spec,
        [spec.?auth.?allowPlaintext.orValue(false)].filter(isOn, isOn))].map(both, both[1].filter(value, !(value in
        both[0])))[0].size() == 0 ? [] : ['spec.auth.allowPlaintext (allowed: none)']) : []"
    - name: problems
      expression: variables.versions + variables.replicas + variables.storageSize + variables.memory + variables.cpu +
        variables.storageClasses + variables.imageRepositories + variables.imageTagSuffixes + variables.imageDigests +
        variables.flags + variables.priorityClasses + variables.tolerations + variables.nodeLabels + variables.affinityNamespaces
        + variables.metadata + variables.issuers + variables.certificateNames + variables.serviceTypes +
        variables.serviceAnnotations + variables.secrets + variables.storeEndpoints + variables.storeLocations +
        variables.ifBackupExists + variables.storeIdentities + variables.serviceAccounts + variables.allowUsers +
        variables.allowPlaintext
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['accepted, but EtcdPolicy ' + params.metadata.name + ' would not allow in mode Enforce: ' +
        variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000) + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdclusters-audit
spec:
  policyName: etcd-operator-policy-etcdclusters-audit
  validationActions:
    - Warn
    - Audit
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdclusters-scale-enforce
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - etcdclusters/scale
  matchConditions:
    - name: mode
      expression: params.spec.mode == 'Enforce'
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: replicas
      expression: "has(variables.limits.replicas) ? [variables.limits.replicas.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [string(spec.?replicas.orValue(0))])].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'spec.replicas ' + value + ' (allowed: ' +
        (variables.limits.replicas.size() == 0 ? 'none' : variables.limits.replicas.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: problems
      expression: variables.replicas
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['EtcdPolicy ' + params.metadata.name + ' does not allow' + (params.spec.mode == 'Enforce' ? '' : ' without
        permission to create Pods') + ': ' + variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000)
        + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdclusters-scale-enforce
spec:
  policyName: etcd-operator-policy-etcdclusters-scale-enforce
  validationActions:
    - Deny
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdclusters-scale-audit
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - etcdclusters/scale
  matchConditions:
    - name: mode
      expression: params.spec.mode == 'Audit'
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: replicas
      expression: "has(variables.limits.replicas) ? [variables.limits.replicas.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [string(spec.?replicas.orValue(0))])].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'spec.replicas ' + value + ' (allowed: ' +
        (variables.limits.replicas.size() == 0 ? 'none' : variables.limits.replicas.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: problems
      expression: variables.replicas
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['accepted, but EtcdPolicy ' + params.metadata.name + ' would not allow in mode Enforce: ' +
        variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000) + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdclusters-scale-audit
spec:
  policyName: etcd-operator-policy-etcdclusters-scale-audit
  validationActions:
    - Warn
    - Audit
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdsnapshots-enforce-managed
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - etcdsnapshots
    objectSelector:
      matchExpressions:
        - key: etcd-operator.cozystack.io/generated
          operator: Exists
  matchConditions:
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: secrets
      expression: "has(variables.limits.secrets) ? [variables.limits.secrets.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?destination].filter(store, store.hasValue()).map(store, store.value()).map(store,
        [store.?s3.?credentialsSecretRef.?name, store.?s3.?caBundleSecretRef.?name, store.?azure.?credentialsSecretRef.?name,
        store.?azure.?caBundleSecretRef.?name, store.?gcs.?credentialsSecretRef.?name, store.?gcs.?caBundleSecretRef.?name,
        store.?encryption.?keySecretRef.?name].filter(field, field.hasValue()).map(field, string(field.value()))).map(list,
        list.join(' ')).join(' ').split(' ').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'Secret ' + value + '
        (allowed: ' + (variables.limits.secrets.size() == 0 ? 'none' : variables.limits.secrets.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeEndpoints
      expression: "has(variables.limits.storeEndpoints) ? [variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?endpoint.orValue('https://storage.googleapis.com')) :
        has(store.azure) ? (store.azure.?endpoint.orValue('https://storage.googleapis.com')) : has(store.gcs) ?
        (store.gcs.?endpoint.orValue('https://storage.googleapis.com')) : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\":\",\"/\",\"?\",\"#\"].all(mark, value.split(mark).size() == (parts[0] + parts[1] + (parts.exists(part,
        part.contains('://')) ? '' : '://')).split(mark).size())) &&
        !value.matches(r'[\\x00-\\x20\\\\@]|:///|/(\\.|%2[eE]){1,2}([/?#]|$)'))))[0].map(value, 'store endpoint ' + value + '
        (allowed: ' + (variables.limits.storeEndpoints.size() == 0 ? 'none' : variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeLocations
      expression: "has(variables.limits.storeLocations) ? [variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? ((has(store.s3.endpoint) &&
        !store.s3.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.s3.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 's3://') + store.s3.bucket + '/' + [[store.s3.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.azure) ? ((has(store.azure.endpoint) &&
        !store.azure.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.azure.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'az://') + store.azure.container + '/' +
        [[store.azure.?key.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : has(store.gcs) ? ((has(store.gcs.endpoint) &&
        !store.gcs.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.gcs.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'gs://') + store.gcs.bucket + '/' + [[store.gcs.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.pvc) ? ('pvc://' + store.pvc.claimName + '/' +
        [[store.pvc.?subPath.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() &&
        !value.matches(r'[\\x00-\\x1f]|(\\.|%2[eE]){2}'))))[0].map(value, 'store location ' + value + ' (allowed: ' +
        (variables.limits.storeLocations.size() == 0 ? 'none' : variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeIdentities
      expression: "has(variables.limits.storeIdentities) ? [variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (has(store.s3.credentialsSecretRef) ? 'Secret' :
        store.s3.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' : 'Node') : has(store.azure) ?
        (has(store.azure.credentialsSecretRef) ? 'Secret' : store.azure.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' :
        'Node') : has(store.gcs) ? (has(store.gcs.credentialsSecretRef) ? 'Secret' : store.gcs.?serviceAccountName.orValue('') !=
        '' ? 'ServiceAccount' : 'Node') : '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store identity ' + value +
        ' (allowed: ' + (variables.limits.storeIdentities.size() == 0 ? 'none' : variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceAccounts
      expression: "has(variables.limits.serviceAccounts) ? [variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?serviceAccountName.orValue('')) : has(store.azure) ?
        (store.azure.?serviceAccountName.orValue('')) : has(store.gcs) ? (store.gcs.?serviceAccountName.orValue('')) :
        '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store ServiceAccount ' + value + ' (allowed: ' +
        (variables.limits.serviceAccounts.size() == 0 ? 'none' : variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: problems
      expression: "params.spec.mode == 'Enforce' ? variables.secrets + variables.storeEndpoints + variables.storeLocations +
        variables.storeIdentities + variables.serviceAccounts : variables.serviceAccounts"
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0 || (!(params.spec.mode == 'Enforce') &&
        !(dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))) &&
        authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed())"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['EtcdPolicy ' + params.metadata.name + ' does not allow' + (params.spec.mode == 'Enforce' ? '' : ' without
        permission to create Pods') + ': ' + variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000)
        + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdsnapshots-enforce-managed
spec:
  policyName: etcd-operator-policy-etcdsnapshots-enforce-managed
  validationActions:
    - Deny
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdsnapshots-enforce
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - etcdsnapshots
    objectSelector:
      matchExpressions:
        - key: etcd-operator.cozystack.io/generated
          operator: DoesNotExist
  matchConditions:
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: secrets
      expression: "has(variables.limits.secrets) ? [variables.limits.secrets.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?destination].filter(store, store.hasValue()).map(store, store.value()).map(store,
        [store.?s3.?credentialsSecretRef.?name, store.?s3.?caBundleSecretRef.?name, store.?azure.?credentialsSecretRef.?name,
        store.?azure.?caBundleSecretRef.?name, store.?gcs.?credentialsSecretRef.?name, store.?gcs.?caBundleSecretRef.?name,
        store.?encryption.?keySecretRef.?name].filter(field, field.hasValue()).map(field, string(field.value()))).map(list,
        list.join(' ')).join(' ').split(' ').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'Secret ' + value + '
        (allowed: ' + (variables.limits.secrets.size() == 0 ? 'none' : variables.limits.secrets.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeEndpoints
      expression: "has(variables.limits.storeEndpoints) ? [variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?endpoint.orValue('https://storage.googleapis.com')) :
        has(store.azure) ? (store.azure.?endpoint.orValue('https://storage.googleapis.com')) : has(store.gcs) ?
        (store.gcs.?endpoint.orValue('https://storage.googleapis.com')) : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\":\",\"/\",\"?\",\"#\"].all(mark, value.split(mark).size() == (parts[0] + parts[1] + (parts.exists(part,
        part.contains('://')) ? '' : '://')).split(mark).size())) &&
        !value.matches(r'[\\x00-\\x20\\\\@]|:///|/(\\.|%2[eE]){1,2}([/?#]|$)'))))[0].map(value, 'store endpoint ' + value + '
        (allowed: ' + (variables.limits.storeEndpoints.size() == 0 ? 'none' : variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeLocations
      expression: "has(variables.limits.storeLocations) ? [variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? ((has(store.s3.endpoint) &&
        !store.s3.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.s3.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 's3://') + store.s3.bucket + '/' + [[store.s3.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.azure) ? ((has(store.azure.endpoint) &&
        !store.azure.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.azure.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'az://') + store.azure.container + '/' +
        [[store.azure.?key.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : has(store.gcs) ? ((has(store.gcs.endpoint) &&
        !store.gcs.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.gcs.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'gs://') + store.gcs.bucket + '/' + [[store.gcs.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.pvc) ? ('pvc://' + store.pvc.claimName + '/' +
        [[store.pvc.?subPath.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() &&
        !value.matches(r'[\\x00-\\x1f]|(\\.|%2[eE]){2}'))))[0].map(value, 'store location ' + value + ' (allowed: ' +
        (variables.limits.storeLocations.size() == 0 ? 'none' : variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeIdentities
      expression: "has(variables.limits.storeIdentities) ? [variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (has(store.s3.credentialsSecretRef) ? 'Secret' :
        store.s3.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' : 'Node') : has(store.azure) ?
        (has(store.azure.credentialsSecretRef) ? 'Secret' : store.azure.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' :
        'Node') : has(store.gcs) ? (has(store.gcs.credentialsSecretRef) ? 'Secret' : store.gcs.?serviceAccountName.orValue('') !=
        '' ? 'ServiceAccount' : 'Node') : '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store identity ' + value +
        ' (allowed: ' + (variables.limits.storeIdentities.size() == 0 ? 'none' : variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceAccounts
      expression: "has(variables.limits.serviceAccounts) ? [variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?serviceAccountName.orValue('')) : has(store.azure) ?
        (store.azure.?serviceAccountName.orValue('')) : has(store.gcs) ? (store.gcs.?serviceAccountName.orValue('')) :
        '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store ServiceAccount ' + value + ' (allowed: ' +
        (variables.limits.serviceAccounts.size() == 0 ? 'none' : variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: problems
      expression: "params.spec.mode == 'Enforce' ? variables.secrets + variables.storeEndpoints + variables.storeLocations +
        variables.storeIdentities + variables.serviceAccounts : variables.serviceAccounts"
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0 || (!(params.spec.mode == 'Enforce') &&
        !(dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))) &&
        authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed())"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['EtcdPolicy ' + params.metadata.name + ' does not allow' + (params.spec.mode == 'Enforce' ? '' : ' without
        permission to create Pods') + ': ' + variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000)
        + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdsnapshots-enforce
spec:
  policyName: etcd-operator-policy-etcdsnapshots-enforce
  validationActions:
    - Deny
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdsnapshots-audit
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - etcdsnapshots
  matchConditions:
    - name: mode
      expression: params.spec.mode == 'Audit'
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: secrets
      expression: "has(variables.limits.secrets) ? [variables.limits.secrets.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?destination].filter(store, store.hasValue()).map(store, store.value()).map(store,
        [store.?s3.?credentialsSecretRef.?name, store.?s3.?caBundleSecretRef.?name, store.?azure.?credentialsSecretRef.?name,
        store.?azure.?caBundleSecretRef.?name, store.?gcs.?credentialsSecretRef.?name, store.?gcs.?caBundleSecretRef.?name,
        store.?encryption.?keySecretRef.?name].filter(field, field.hasValue()).map(field, string(field.value()))).map(list,
        list.join(' ')).join(' ').split(' ').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'Secret ' + value + '
        (allowed: ' + (variables.limits.secrets.size() == 0 ? 'none' : variables.limits.secrets.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeEndpoints
      expression: "has(variables.limits.storeEndpoints) ? [variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?endpoint.orValue('https://storage.googleapis.com')) :
        has(store.azure) ? (store.azure.?endpoint.orValue('https://storage.googleapis.com')) : has(store.gcs) ?
        (store.gcs.?endpoint.orValue('https://storage.googleapis.com')) : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\":\",\"/\",\"?\",\"#\"].all(mark, value.split(mark).size() == (parts[0] + parts[1] + (parts.exists(part,
        part.contains('://')) ? '' : '://')).split(mark).size())) &&
        !value.matches(r'[\\x00-\\x20\\\\@]|:///|/(\\.|%2[eE]){1,2}([/?#]|$)'))))[0].map(value, 'store endpoint ' + value + '
        (allowed: ' + (variables.limits.storeEndpoints.size() == 0 ? 'none' : variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeLocations
      expression: "has(variables.limits.storeLocations) ? [variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? ((has(store.s3.endpoint) &&
        !store.s3.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.s3.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 's3://') + store.s3.bucket + '/' + [[store.s3.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.azure) ? ((has(store.azure.endpoint) &&
        !store.azure.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.azure.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'az://') + store.azure.container + '/' +
        [[store.azure.?key.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : has(store.gcs) ? ((has(store.gcs.endpoint) &&
        !store.gcs.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.gcs.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'gs://') + store.gcs.bucket + '/' + [[store.gcs.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.pvc) ? ('pvc://' + store.pvc.claimName + '/' +
        [[store.pvc.?subPath.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() &&
        !value.matches(r'[\\x00-\\x1f]|(\\.|%2[eE]){2}'))))[0].map(value, 'store location ' + value + ' (allowed: ' +
        (variables.limits.storeLocations.size() == 0 ? 'none' : variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeIdentities
      expression: "has(variables.limits.storeIdentities) ? [variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (has(store.s3.credentialsSecretRef) ? 'Secret' :
        store.s3.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' : 'Node') : has(store.azure) ?
        (has(store.azure.credentialsSecretRef) ? 'Secret' : store.azure.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' :
        'Node') : has(store.gcs) ? (has(store.gcs.credentialsSecretRef) ? 'Secret' : store.gcs.?serviceAccountName.orValue('') !=
        '' ? 'ServiceAccount' : 'Node') : '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store identity ' + value +
        ' (allowed: ' + (variables.limits.storeIdentities.size() == 0 ? 'none' : variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceAccounts
      expression: "has(variables.limits.serviceAccounts) ? [variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?serviceAccountName.orValue('')) : has(store.azure) ?
        (store.azure.?serviceAccountName.orValue('')) : has(store.gcs) ? (store.gcs.?serviceAccountName.orValue('')) :
        '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store ServiceAccount ' + value + ' (allowed: ' +
        (variables.limits.serviceAccounts.size() == 0 ? 'none' : variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: problems
      expression: variables.secrets + variables.storeEndpoints + variables.storeLocations + variables.storeIdentities +
        variables.serviceAccounts
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['accepted, but EtcdPolicy ' + params.metadata.name + ' would not allow in mode Enforce: ' +
        variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000) + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdsnapshots-audit
spec:
  policyName: etcd-operator-policy-etcdsnapshots-audit
  validationActions:
    - Warn
    - Audit
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdsnapshotschedules-enforce-managed
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - etcdsnapshotschedules
    objectSelector:
      matchExpressions:
        - key: etcd-operator.cozystack.io/generated
          operator: Exists
  matchConditions:
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: secrets
      expression: "has(variables.limits.secrets) ? [variables.limits.secrets.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?destination].filter(store, store.hasValue()).map(store, store.value()).map(store,
        [store.?s3.?credentialsSecretRef.?name, store.?s3.?caBundleSecretRef.?name, store.?azure.?credentialsSecretRef.?name,
        store.?azure.?caBundleSecretRef.?name, store.?gcs.?credentialsSecretRef.?name, store.?gcs.?caBundleSecretRef.?name,
        store.?encryption.?keySecretRef.?name].filter(field, field.hasValue()).map(field, string(field.value()))).map(list,
        list.join(' ')).join(' ').split(' ').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'Secret ' + value + '
        (allowed: ' + (variables.limits.secrets.size() == 0 ? 'none' : variables.limits.secrets.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeEndpoints
      expression: "has(variables.limits.storeEndpoints) ? [variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?endpoint.orValue('https://storage.googleapis.com')) :
        has(store.azure) ? (store.azure.?endpoint.orValue('https://storage.googleapis.com')) : has(store.gcs) ?
        (store.gcs.?endpoint.orValue('https://storage.googleapis.com')) : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\":\",\"/\",\"?\",\"#\"].all(mark, value.split(mark).size() == (parts[0] + parts[1] + (parts.exists(part,
        part.contains('://')) ? '' : '://')).split(mark).size())) &&
        !value.matches(r'[\\x00-\\x20\\\\@]|:///|/(\\.|%2[eE]){1,2}([/?#]|$)'))))[0].map(value, 'store endpoint ' + value + '
        (allowed: ' + (variables.limits.storeEndpoints.size() == 0 ? 'none' : variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeLocations
      expression: "has(variables.limits.storeLocations) ? [variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? ((has(store.s3.endpoint) &&
        !store.s3.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.s3.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 's3://') + store.s3.bucket + '/' + [[store.s3.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.azure) ? ((has(store.azure.endpoint) &&
        !store.azure.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.azure.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'az://') + store.azure.container + '/' +
        [[store.azure.?key.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : has(store.gcs) ? ((has(store.gcs.endpoint) &&
        !store.gcs.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.gcs.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'gs://') + store.gcs.bucket + '/' + [[store.gcs.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.pvc) ? ('pvc://' + store.pvc.claimName + '/' +
        [[store.pvc.?subPath.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() &&
        !value.matches(r'[\\x00-\\x1f]|(\\.|%2[eE]){2}'))))[0].map(value, 'store location ' + value + ' (allowed: ' +
        (variables.limits.storeLocations.size() == 0 ? 'none' : variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeIdentities
      expression: "has(variables.limits.storeIdentities) ? [variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (has(store.s3.credentialsSecretRef) ? 'Secret' :
        store.s3.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' : 'Node') : has(store.azure) ?
        (has(store.azure.credentialsSecretRef) ? 'Secret' : store.azure.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' :
        'Node') : has(store.gcs) ? (has(store.gcs.credentialsSecretRef) ? 'Secret' : store.gcs.?serviceAccountName.orValue('') !=
        '' ? 'ServiceAccount' : 'Node') : '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store identity ' + value +
        ' (allowed: ' + (variables.limits.storeIdentities.size() == 0 ? 'none' : variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceAccounts
      expression: "has(variables.limits.serviceAccounts) ? [variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?serviceAccountName.orValue('')) : has(store.azure) ?
        (store.azure.?serviceAccountName.orValue('')) : has(store.gcs) ? (store.gcs.?serviceAccountName.orValue('')) :
        '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store ServiceAccount ' + value + ' (allowed: ' +
        (variables.limits.serviceAccounts.size() == 0 ? 'none' : variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: problems
      expression: "params.spec.mode == 'Enforce' ? variables.secrets + variables.storeEndpoints + variables.storeLocations +
        variables.storeIdentities + variables.serviceAccounts : variables.serviceAccounts"
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0 || (!(params.spec.mode == 'Enforce') &&
        !(dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))) &&
        authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed())"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['EtcdPolicy ' + params.metadata.name + ' does not allow' + (params.spec.mode == 'Enforce' ? '' : ' without
        permission to create Pods') + ': ' + variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000)
        + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdsnapshotschedules-enforce-managed
spec:
  policyName: etcd-operator-policy-etcdsnapshotschedules-enforce-managed
  validationActions:
    - Deny
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdsnapshotschedules-enforce
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - etcdsnapshotschedules
    objectSelector:
      matchExpressions:
        - key: etcd-operator.cozystack.io/generated
          operator: DoesNotExist
  matchConditions:
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: secrets
      expression: "has(variables.limits.secrets) ? [variables.limits.secrets.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?destination].filter(store, store.hasValue()).map(store, store.value()).map(store,
        [store.?s3.?credentialsSecretRef.?name, store.?s3.?caBundleSecretRef.?name, store.?azure.?credentialsSecretRef.?name,
        store.?azure.?caBundleSecretRef.?name, store.?gcs.?credentialsSecretRef.?name, store.?gcs.?caBundleSecretRef.?name,
        store.?encryption.?keySecretRef.?name].filter(field, field.hasValue()).map(field, string(field.value()))).map(list,
        list.join(' ')).join(' ').split(' ').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'Secret ' + value + '
        (allowed: ' + (variables.limits.secrets.size() == 0 ? 'none' : variables.limits.secrets.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeEndpoints
      expression: "has(variables.limits.storeEndpoints) ? [variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?endpoint.orValue('https://storage.googleapis.com')) :
        has(store.azure) ? (store.azure.?endpoint.orValue('https://storage.googleapis.com')) : has(store.gcs) ?
        (store.gcs.?endpoint.orValue('https://storage.googleapis.com')) : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\":\",\"/\",\"?\",\"#\"].all(mark, value.split(mark).size() == (parts[0] + parts[1] + (parts.exists(part,
        part.contains('://')) ? '' : '://')).split(mark).size())) &&
        !value.matches(r'[\\x00-\\x20\\\\@]|:///|/(\\.|%2[eE]){1,2}([/?#]|$)'))))[0].map(value, 'store endpoint ' + value + '
        (allowed: ' + (variables.limits.storeEndpoints.size() == 0 ? 'none' : variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeLocations
      expression: "has(variables.limits.storeLocations) ? [variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? ((has(store.s3.endpoint) &&
        !store.s3.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.s3.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 's3://') + store.s3.bucket + '/' + [[store.s3.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.azure) ? ((has(store.azure.endpoint) &&
        !store.azure.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.azure.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'az://') + store.azure.container + '/' +
        [[store.azure.?key.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : has(store.gcs) ? ((has(store.gcs.endpoint) &&
        !store.gcs.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.gcs.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'gs://') + store.gcs.bucket + '/' + [[store.gcs.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.pvc) ? ('pvc://' + store.pvc.claimName + '/' +
        [[store.pvc.?subPath.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() &&
        !value.matches(r'[\\x00-\\x1f]|(\\.|%2[eE]){2}'))))[0].map(value, 'store location ' + value + ' (allowed: ' +
        (variables.limits.storeLocations.size() == 0 ? 'none' : variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeIdentities
      expression: "has(variables.limits.storeIdentities) ? [variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (has(store.s3.credentialsSecretRef) ? 'Secret' :
        store.s3.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' : 'Node') : has(store.azure) ?
        (has(store.azure.credentialsSecretRef) ? 'Secret' : store.azure.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' :
        'Node') : has(store.gcs) ? (has(store.gcs.credentialsSecretRef) ? 'Secret' : store.gcs.?serviceAccountName.orValue('') !=
        '' ? 'ServiceAccount' : 'Node') : '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store identity ' + value +
        ' (allowed: ' + (variables.limits.storeIdentities.size() == 0 ? 'none' : variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceAccounts
      expression: "has(variables.limits.serviceAccounts) ? [variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?serviceAccountName.orValue('')) : has(store.azure) ?
        (store.azure.?serviceAccountName.orValue('')) : has(store.gcs) ? (store.gcs.?serviceAccountName.orValue('')) :
        '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store ServiceAccount ' + value + ' (allowed: ' +
        (variables.limits.serviceAccounts.size() == 0 ? 'none' : variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: problems
      expression: "params.spec.mode == 'Enforce' ? variables.secrets + variables.storeEndpoints + variables.storeLocations +
        variables.storeIdentities + variables.serviceAccounts : variables.serviceAccounts"
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0 || (!(params.spec.mode == 'Enforce') &&
        !(dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))) &&
        authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed())"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['EtcdPolicy ' + params.metadata.name + ' does not allow' + (params.spec.mode == 'Enforce' ? '' : ' without
        permission to create Pods') + ': ' + variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000)
        + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdsnapshotschedules-enforce
spec:
  policyName: etcd-operator-policy-etcdsnapshotschedules-enforce
  validationActions:
    - Deny
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdsnapshotschedules-audit
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - etcdsnapshotschedules
  matchConditions:
    - name: mode
      expression: params.spec.mode == 'Audit'
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: secrets
      expression: "has(variables.limits.secrets) ? [variables.limits.secrets.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?destination].filter(store, store.hasValue()).map(store, store.value()).map(store,
        [store.?s3.?credentialsSecretRef.?name, store.?s3.?caBundleSecretRef.?name, store.?azure.?credentialsSecretRef.?name,
        store.?azure.?caBundleSecretRef.?name, store.?gcs.?credentialsSecretRef.?name, store.?gcs.?caBundleSecretRef.?name,
        store.?encryption.?keySecretRef.?name].filter(field, field.hasValue()).map(field, string(field.value()))).map(list,
        list.join(' ')).join(' ').split(' ').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'Secret ' + value + '
        (allowed: ' + (variables.limits.secrets.size() == 0 ? 'none' : variables.limits.secrets.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeEndpoints
      expression: "has(variables.limits.storeEndpoints) ? [variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?endpoint.orValue('https://storage.googleapis.com')) :
        has(store.azure) ? (store.azure.?endpoint.orValue('https://storage.googleapis.com')) : has(store.gcs) ?
        (store.gcs.?endpoint.orValue('https://storage.googleapis.com')) : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\":\",\"/\",\"?\",\"#\"].all(mark, value.split(mark).size() == (parts[0] + parts[1] + (parts.exists(part,
        part.contains('://')) ? '' : '://')).split(mark).size())) &&
        !value.matches(r'[\\x00-\\x20\\\\@]|:///|/(\\.|%2[eE]){1,2}([/?#]|$)'))))[0].map(value, 'store endpoint ' + value + '
        (allowed: ' + (variables.limits.storeEndpoints.size() == 0 ? 'none' : variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeLocations
      expression: "has(variables.limits.storeLocations) ? [variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? ((has(store.s3.endpoint) &&
        !store.s3.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.s3.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 's3://') + store.s3.bucket + '/' + [[store.s3.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.azure) ? ((has(store.azure.endpoint) &&
        !store.azure.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.azure.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'az://') + store.azure.container + '/' +
        [[store.azure.?key.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : has(store.gcs) ? ((has(store.gcs.endpoint) &&
        !store.gcs.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.gcs.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'gs://') + store.gcs.bucket + '/' + [[store.gcs.?key.orValue('')].map(key,
        key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] +
        request.namespace + '/') : has(store.pvc) ? ('pvc://' + store.pvc.claimName + '/' +
        [[store.pvc.?subPath.orValue('')].map(key, key.startsWith('/') ? key.substring(1) : key)[0]].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] + request.namespace + '/') : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() &&
        !value.matches(r'[\\x00-\\x1f]|(\\.|%2[eE]){2}'))))[0].map(value, 'store location ' + value + ' (allowed: ' +
        (variables.limits.storeLocations.size() == 0 ? 'none' : variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeIdentities
      expression: "has(variables.limits.storeIdentities) ? [variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (has(store.s3.credentialsSecretRef) ? 'Secret' :
        store.s3.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' : 'Node') : has(store.azure) ?
        (has(store.azure.credentialsSecretRef) ? 'Secret' : store.azure.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' :
        'Node') : has(store.gcs) ? (has(store.gcs.credentialsSecretRef) ? 'Secret' : store.gcs.?serviceAccountName.orValue('') !=
        '' ? 'ServiceAccount' : 'Node') : '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store identity ' + value +
        ' (allowed: ' + (variables.limits.storeIdentities.size() == 0 ? 'none' : variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceAccounts
      expression: "has(variables.limits.serviceAccounts) ? [variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?destination].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?serviceAccountName.orValue('')) : has(store.azure) ?
        (store.azure.?serviceAccountName.orValue('')) : has(store.gcs) ? (store.gcs.?serviceAccountName.orValue('')) :
        '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store ServiceAccount ' + value + ' (allowed: ' +
        (variables.limits.serviceAccounts.size() == 0 ? 'none' : variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: problems
      expression: variables.secrets + variables.storeEndpoints + variables.storeLocations + variables.storeIdentities +
        variables.serviceAccounts
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['accepted, but EtcdPolicy ' + params.metadata.name + ' would not allow in mode Enforce: ' +
        variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000) + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdsnapshotschedules-audit
spec:
  policyName: etcd-operator-policy-etcdsnapshotschedules-audit
  validationActions:
    - Warn
    - Audit
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdrestores-enforce
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - etcdrestores
  matchConditions:
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: secrets
      expression: "has(variables.limits.secrets) ? [variables.limits.secrets.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?source].filter(store, store.hasValue()).map(store, store.value()).map(store,
        [store.?s3.?credentialsSecretRef.?name, store.?s3.?caBundleSecretRef.?name, store.?azure.?credentialsSecretRef.?name,
        store.?azure.?caBundleSecretRef.?name, store.?gcs.?credentialsSecretRef.?name, store.?gcs.?caBundleSecretRef.?name,
        store.?encryption.?keySecretRef.?name].filter(field, field.hasValue()).map(field, string(field.value()))).map(list,
        list.join(' ')).join(' ').split(' ').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'Secret ' + value + '
        (allowed: ' + (variables.limits.secrets.size() == 0 ? 'none' : variables.limits.secrets.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeEndpoints
      expression: "has(variables.limits.storeEndpoints) ? [variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?endpoint.orValue('https://storage.googleapis.com')) :
        has(store.azure) ? (store.azure.?endpoint.orValue('https://storage.googleapis.com')) : has(store.gcs) ?
        (store.gcs.?endpoint.orValue('https://storage.googleapis.com')) : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\":\",\"/\",\"?\",\"#\"].all(mark, value.split(mark).size() == (parts[0] + parts[1] + (parts.exists(part,
        part.contains('://')) ? '' : '://')).split(mark).size())) &&
        !value.matches(r'[\\x00-\\x20\\\\@]|:///|/(\\.|%2[eE]){1,2}([/?#]|$)'))))[0].map(value, 'store endpoint ' + value + '
        (allowed: ' + (variables.limits.storeEndpoints.size() == 0 ? 'none' : variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeLocations
      expression: "has(variables.limits.storeLocations) ? [variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? ((has(store.s3.endpoint) &&
        !store.s3.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.s3.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 's3://') + store.s3.bucket + '/' + store.s3.?key.orValue('')) :
        has(store.azure) ? ((has(store.azure.endpoint) && !store.azure.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ?
        [store.azure.endpoint].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] : 'az://') +
        store.azure.container + '/' + store.azure.?key.orValue('')) : has(store.gcs) ? ((has(store.gcs.endpoint) &&
        !store.gcs.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.gcs.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'gs://') + store.gcs.bucket + '/' + store.gcs.?key.orValue('')) :
        has(store.pvc) ? ('pvc://' + store.pvc.claimName + '/' + store.pvc.?subPath.orValue('')) : '').filter(text, text !=
        ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ?
        value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size() && !value.matches(r'[\\x00-\\x1f]|(\\.|%2[eE]){2}'))))[0].map(value, 'store location ' + value + '
        (allowed: ' + (variables.limits.storeLocations.size() == 0 ? 'none' : variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeIdentities
      expression: "has(variables.limits.storeIdentities) ? [variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (has(store.s3.credentialsSecretRef) ? 'Secret' :
        store.s3.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' : 'Node') : has(store.azure) ?
        (has(store.azure.credentialsSecretRef) ? 'Secret' : store.azure.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' :
        'Node') : has(store.gcs) ? (has(store.gcs.credentialsSecretRef) ? 'Secret' : store.gcs.?serviceAccountName.orValue('') !=
        '' ? 'ServiceAccount' : 'Node') : '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store identity ' + value +
        ' (allowed: ' + (variables.limits.storeIdentities.size() == 0 ? 'none' : variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceAccounts
      expression: "has(variables.limits.serviceAccounts) ? [variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?serviceAccountName.orValue('')) : has(store.azure) ?
        (store.azure.?serviceAccountName.orValue('')) : has(store.gcs) ? (store.gcs.?serviceAccountName.orValue('')) :
        '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store ServiceAccount ' + value + ' (allowed: ' +
        (variables.limits.serviceAccounts.size() == 0 ? 'none' : variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: problems
      expression: "params.spec.mode == 'Enforce' ? variables.secrets + variables.storeEndpoints + variables.storeLocations +
        variables.storeIdentities + variables.serviceAccounts : variables.serviceAccounts"
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0 || (!(params.spec.mode == 'Enforce') &&
        !(dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))) &&
        authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed())"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['EtcdPolicy ' + params.metadata.name + ' does not allow' + (params.spec.mode == 'Enforce' ? '' : ' without
        permission to create Pods') + ': ' + variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000)
        + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdrestores-enforce
spec:
  policyName: etcd-operator-policy-etcdrestores-enforce
  validationActions:
    - Deny
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdrestores-audit
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - etcdrestores
  matchConditions:
    - name: mode
      expression: params.spec.mode == 'Audit'
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: secrets
      expression: "has(variables.limits.secrets) ? [variables.limits.secrets.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        [spec.?source].filter(store, store.hasValue()).map(store, store.value()).map(store,
        [store.?s3.?credentialsSecretRef.?name, store.?s3.?caBundleSecretRef.?name, store.?azure.?credentialsSecretRef.?name,
        store.?azure.?caBundleSecretRef.?name, store.?gcs.?credentialsSecretRef.?name, store.?gcs.?caBundleSecretRef.?name,
        store.?encryption.?keySecretRef.?name].filter(field, field.hasValue()).map(field, string(field.value()))).map(list,
        list.join(' ')).join(' ').split(' ').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'Secret ' + value + '
        (allowed: ' + (variables.limits.secrets.size() == 0 ? 'none' : variables.limits.secrets.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeEndpoints
      expression: "has(variables.limits.storeEndpoints) ? [variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?endpoint.orValue('https://storage.googleapis.com')) :
        has(store.azure) ? (store.azure.?endpoint.orValue('https://storage.googleapis.com')) : has(store.gcs) ?
        (store.gcs.?endpoint.orValue('https://storage.googleapis.com')) : '').filter(text, text != ''))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\":\",\"/\",\"?\",\"#\"].all(mark, value.split(mark).size() == (parts[0] + parts[1] + (parts.exists(part,
        part.contains('://')) ? '' : '://')).split(mark).size())) &&
        !value.matches(r'[\\x00-\\x20\\\\@]|:///|/(\\.|%2[eE]){1,2}([/?#]|$)'))))[0].map(value, 'store endpoint ' + value + '
        (allowed: ' + (variables.limits.storeEndpoints.size() == 0 ? 'none' : variables.limits.storeEndpoints.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeLocations
      expression: "has(variables.limits.storeLocations) ? [variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? ((has(store.s3.endpoint) &&
        !store.s3.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.s3.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 's3://') + store.s3.bucket + '/' + store.s3.?key.orValue('')) :
        has(store.azure) ? ((has(store.azure.endpoint) && !store.azure.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ?
        [store.azure.endpoint].map(text, text == '' || text.endsWith('/') ? text : text + '/')[0] : 'az://') +
        store.azure.container + '/' + store.azure.?key.orValue('')) : has(store.gcs) ? ((has(store.gcs.endpoint) &&
        !store.gcs.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$') ? [store.gcs.endpoint].map(text, text == '' ||
        text.endsWith('/') ? text : text + '/')[0] : 'gs://') + store.gcs.bucket + '/' + store.gcs.?key.orValue('')) :
        has(store.pvc) ? ('pvc://' + store.pvc.claimName + '/' + store.pvc.?subPath.orValue('')) : '').filter(text, text !=
        ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ?
        value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() +
        parts[1].size() && !value.matches(r'[\\x00-\\x1f]|(\\.|%2[eE]){2}'))))[0].map(value, 'store location ' + value + '
        (allowed: ' + (variables.limits.storeLocations.size() == 0 ? 'none' : variables.limits.storeLocations.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: storeIdentities
      expression: "has(variables.limits.storeIdentities) ? [variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (has(store.s3.credentialsSecretRef) ? 'Secret' :
        store.s3.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' : 'Node') : has(store.azure) ?
        (has(store.azure.credentialsSecretRef) ? 'Secret' : store.azure.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' :
        'Node') : has(store.gcs) ? (has(store.gcs.credentialsSecretRef) ? 'Secret' : store.gcs.?serviceAccountName.orValue('') !=
        '' ? 'ServiceAccount' : 'Node') : '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in
        both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) &&
        value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store identity ' + value +
        ' (allowed: ' + (variables.limits.storeIdentities.size() == 0 ? 'none' : variables.limits.storeIdentities.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: serviceAccounts
      expression: "has(variables.limits.serviceAccounts) ? [variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).map(pattern, pattern.split('*'))].map(patterns,
        [[variables.was, variables.now].map(spec, [spec.?source].filter(store, store.hasValue()).map(store,
        store.value()).map(store, has(store.s3) ? (store.s3.?serviceAccountName.orValue('')) : has(store.azure) ?
        (store.azure.?serviceAccountName.orValue('')) : has(store.gcs) ? (store.gcs.?serviceAccountName.orValue('')) :
        '').filter(text, text != ''))].map(both, both[1].filter(value, !(value in both[0])))[0].filter(value,
        !patterns.exists(parts, parts.size() == 1 ? value == parts[0] : value.startsWith(parts[0]) && value.endsWith(parts[1]) &&
        value.size() >= parts[0].size() + parts[1].size())))[0].map(value, 'store ServiceAccount ' + value + ' (allowed: ' +
        (variables.limits.serviceAccounts.size() == 0 ? 'none' : variables.limits.serviceAccounts.map(pattern,
        string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: problems
      expression: variables.secrets + variables.storeEndpoints + variables.storeLocations + variables.storeIdentities +
        variables.serviceAccounts
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['accepted, but EtcdPolicy ' + params.metadata.name + ' would not allow in mode Enforce: ' +
        variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000) + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdrestores-audit
spec:
  policyName: etcd-operator-policy-etcdrestores-audit
  validationActions:
    - Warn
    - Audit
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdusers-enforce-managed
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - etcdusers
  matchConditions:
    - name: mode
      expression: params.spec.mode == 'Enforce'
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: metadata
      expression: "has(variables.limits.metadata) ? [variables.limits.metadata.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?secret.?labels.orValue({}).map(key, key) + spec.?secret.?annotations.orValue({}).map(key, key))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value,
        'spec.secret label or annotation ' + value + ' (allowed: ' + (variables.limits.metadata.size() == 0 ? 'none' :
        variables.limits.metadata.map(pattern, string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: problems
      expression: variables.metadata
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['EtcdPolicy ' + params.metadata.name + ' does not allow' + (params.spec.mode == 'Enforce' ? '' : ' without
        permission to create Pods') + ': ' + variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000)
        + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdusers-enforce-managed
spec:
  policyName: etcd-operator-policy-etcdusers-enforce-managed
  validationActions:
    - Deny
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdusers-enforce
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - etcdusers
  matchConditions:
    - name: mode
      expression: params.spec.mode == 'Enforce'
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: metadata
      expression: "has(variables.limits.metadata) ? [variables.limits.metadata.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?secret.?labels.orValue({}).map(key, key) + spec.?secret.?annotations.orValue({}).map(key, key))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value,
        'spec.secret label or annotation ' + value + ' (allowed: ' + (variables.limits.metadata.size() == 0 ? 'none' :
        variables.limits.metadata.map(pattern, string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: problems
      expression: variables.metadata
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['EtcdPolicy ' + params.metadata.name + ' does not allow' + (params.spec.mode == 'Enforce' ? '' : ' without
        permission to create Pods') + ': ' + variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000)
        + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdusers-enforce
spec:
  policyName: etcd-operator-policy-etcdusers-enforce
  validationActions:
    - Deny
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-policy-etcdusers-audit
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdPolicy
  matchConstraints:
    resourceRules:
      - apiGroups:
          - etcd-operator.cozystack.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - etcdusers
  matchConditions:
    - name: mode
      expression: params.spec.mode == 'Audit'
    - name: by-a-user
      expression: "!(request.userInfo.username in
        [\"system:serviceaccount:crossplane-system:crossplane\",\"system:serviceaccount:etcd-operator-system:etcd-operator-runtime\
        \"]) || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))"
  variables:
    - name: now
      expression: dyn(object).?spec.orValue({})
    - name: was
      expression: "oldObject == null ? {} : dyn(oldObject).?spec.orValue({})"
    - name: limits
      expression: dyn(params).?spec.?limits.orValue({})
    - name: metadata
      expression: "has(variables.limits.metadata) ? [variables.limits.metadata.map(pattern, string(pattern).replace('{namespace}',
        request.namespace)).map(pattern, pattern.split('*'))].map(patterns, [[variables.was, variables.now].map(spec,
        spec.?secret.?labels.orValue({}).map(key, key) + spec.?secret.?annotations.orValue({}).map(key, key))].map(both,
        both[1].filter(value, !(value in both[0])))[0].filter(value, !patterns.exists(parts, parts.size() == 1 ? value == parts[0]
        : value.startsWith(parts[0]) && value.endsWith(parts[1]) && value.size() >= parts[0].size() + parts[1].size() && (parts[1]
        == '' || [\"/\"].all(mark, value.split(mark).size() == (parts[0] + parts[1]).split(mark).size())))))[0].map(value,
        'spec.secret label or annotation ' + value + ' (allowed: ' + (variables.limits.metadata.size() == 0 ? 'none' :
        variables.limits.metadata.map(pattern, string(pattern).replace('{namespace}', request.namespace)).join(', ')) + ')') : []"
    - name: problems
      expression: variables.metadata
  validations:
    - expression: "![dyn(namespaceObject).?metadata.?labels.orValue({})].map(labels,
        [dyn(params).?spec.?match.?namespaces.orValue({})].map(selector, selector.?matchLabels.orValue({}).all(key, key in labels
        && labels[key] == selector.matchLabels[key]) && selector.?matchExpressions.orValue([]).all(rule, rule.operator == 'In' ?
        rule.key in labels && labels[rule.key] in rule.?values.orValue([]) : rule.operator == 'NotIn' ? !(rule.key in labels &&
        labels[rule.key] in rule.?values.orValue([])) : rule.operator == 'Exists' ? rule.key in labels : !(rule.key in
        labels)))[0])[0] || variables.problems.size() == 0"
      reason: Forbidden
      message: denied by an EtcdPolicy; ask the platform team which limits apply
      messageExpression: "['accepted, but EtcdPolicy ' + params.metadata.name + ' would not allow in mode Enforce: ' +
        variables.problems.join('; ')].map(text, text.size() > 4000 ? text.substring(0, 4000) + '…' : text)[0]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-policy-etcdusers-audit
spec:
  policyName: etcd-operator-policy-etcdusers-audit
  validationActions:
    - Warn
    - Audit
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
