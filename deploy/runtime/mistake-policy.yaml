# Warns about values that are valid but almost certainly not meant, most of them because of a unit. They are not
# rejected, because clusters run with some of them. `kubectl etcd plan` shows these warnings from its dry run.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-likely-mistake
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ['*']
        operations: [CREATE, UPDATE]
        resources: [etcdclusters, etcdsnapshotschedules, etcddefragpolicies]
  matchConditions:
    - name: spec-changed
      expression: request.operation == 'CREATE' || dyn(object).spec != dyn(oldObject).spec
  variables:
    - name: spec
      expression: dyn(object).spec
    # The parts of the spec that have a schedule, a retention or resources, each with its path.
    - name: parts
      expression: >-
        [[dyn('spec'), variables.spec],
        [dyn('spec.backup'), dyn(variables.spec.?backup.orValue({}))],
        [dyn('spec.backup.second'), dyn(variables.spec.?backup.?second.orValue({}))],
        [dyn('spec.defragmentation'), dyn(variables.spec.?defragmentation.orValue({}))],
        [dyn('spec.helperPods'), dyn(variables.spec.?helperPods.orValue({}))]]
    # Each of the following lists has the paths of the fields with one kind of mistake.
    - name: tinyMemory
      expression: >-
        variables.parts.filter(part, [part[1].?resources.?requests.orValue({}), part[1].?resources.?limits.orValue({})]
        .exists(amounts, ['memory', 'ephemeral-storage'].exists(name, name in amounts &&
        quantity(string(amounts[name])).isGreaterThan(quantity('0')) &&
        quantity(string(amounts[name])).isLessThan(quantity('1Mi'))))).map(part, string(part[0]) + '.resources')
    - name: oddCPU
      expression: >-
        variables.parts.filter(part,
        !quantity(string(part[1].?resources.?requests.?cpu.orValue('0'))).isLessThan(quantity('100')) ||
        string(part[1].?resources.?limits.?cpu.orValue('')).matches('^[1-9]m$')).map(part, string(part[0]) + '.resources')
    - name: minutes
      expression: >-
        variables.parts.filter(part, part[1].?retention.?maxAge.orValue('').matches('^[1-5]?[0-9]m$'))
        .map(part, string(part[0]) + '.retention.maxAge') +
        variables.parts.filter(part, part[1].?continuous.?keepFor.orValue('').matches('^[1-5]?[0-9]m$'))
        .map(part, string(part[0]) + '.continuous.keepFor') +
        variables.parts.filter(part, part[1].?keepFor.orValue('').matches('^[1-5]?[0-9]m$'))
        .map(part, string(part[0]) + '.keepFor') +
        (variables.spec.?storage.?retainFor.orValue('').matches('^([1-9]|[1-5][0-9])m$') ? ['spec.storage.retainFor'] : [])
    - name: tinyTotal
      expression: >-
        variables.parts.filter(part, part[1].?retention.?maxTotalSize.orValue('').matches('^[0-9]{1,6}$'))
        .map(part, string(part[0]) + '.retention.maxTotalSize')
    # A minute from 60, an hour from 24, or not five fields. The operator and `kubectl etcd plan` parse all of it.
    - name: invalidSchedule
      expression: >-
        variables.parts.filter(part, 'schedule' in part[1] && (
        part[1].schedule.matches(r'^((CRON_)?TZ=\S+\s+)?([-0-9,]*[-,])?([6-9][0-9]|[1-9][0-9]{2,})\b') ||
        part[1].schedule.matches(r'^((CRON_)?TZ=\S+\s+)?[-0-9,*/]+\s+([-0-9,]*[-,])?(2[4-9]|[3-9][0-9]|[1-9][0-9]{2,})\b') ||
        !part[1].schedule.matches(r'^((CRON_)?TZ=\S+\s+)?\s*(@every \S+|@\w+|[^\s=]+(\s+\S+){4})\s*$')))
        .map(part, string(part[0]) + '.schedule')
    - name: everyMinute
      expression: >-
        variables.parts.filter(part, part[1].?schedule.orValue('').matches(r'^((CRON_)?TZ=\S+\s+)?\*\s+([0-9]+|\*/[0-9]+)\s'))
        .map(part, string(part[0]) + '.schedule')
    - name: quota
      expression: int(variables.spec.?options.?quotaBackendBytes.orValue(variables.spec.?extraArgs[?'quota-backend-bytes'].orValue('0')))
    - name: compaction
      expression: >-
        string(variables.spec.?options.?autoCompactionRetention.orValue(
        variables.spec.?extraArgs[?'auto-compaction-retention'].orValue('')))
    - name: countsRevisions
      expression: >-
        variables.spec.?options.?autoCompactionMode.orValue(
        variables.spec.?extraArgs[?'auto-compaction-mode'].orValue('')) == 'revision'
  validations:
    - expression: size(variables.tinyMemory) == 0
      messageExpression: >-
        'accepted, but ' + variables.tinyMemory.join(' and ') +
        ' has less than 1Mi of memory or ephemeral-storage. 512m is half a byte; write 512Mi'
    - expression: >-
        [quantity(string(variables.spec.?resources.?limits.?memory.orValue('0')))].all(limit,
        limit.isLessThan(quantity('1Mi')) || !limit.isLessThan(quantity('32Mi')))
      message: accepted, but spec.resources.limits.memory is less than 32Mi, which is too little for etcd; check its unit, as in 2Gi
    - expression: size(variables.oddCPU) == 0
      messageExpression: >-
        'accepted, but ' + variables.oddCPU.join(' and ') +
        ' requests 100 CPUs or more, or has a limit below 10m. 500 means 500 CPUs, and 500m half of one'
    - expression: size(variables.minutes) == 0
      messageExpression: >-
        'accepted, but ' + variables.minutes.join(' and ') +
        ' keeps data for less than an hour. 6m means six minutes; for six months, write 183d'
    - expression: size(variables.tinyTotal) == 0
      messageExpression: >-
        'accepted, but ' + variables.tinyTotal.join(' and ') +
        ' counts bytes, and is too small to keep older snapshots; add a unit, as in 100Gi'
    - expression: size(variables.invalidSchedule) == 0
      messageExpression: >-
        'accepted, but ' + variables.invalidSchedule.join(' and ') +
        ' never runs. Write five fields with the minute first, such as "30 2 * * *" for 02:30'
    - expression: size(variables.everyMinute) == 0
      messageExpression: >-
        'accepted, but ' + variables.everyMinute.join(' and ') +
        ' runs every minute of that hour. To run once, replace the first * with a minute'
    - expression: variables.quota == 0 || variables.quota >= 1048576
      message: accepted, but spec.options.quotaBackendBytes is less than 1 MiB, at which etcd rejects writes; for 8 GiB, write 8589934592
    # A process has 128 TiB of addresses, and Go puts its heap at a random one, so 64 TiB only fit on most starts.
    - expression: variables.quota <= 17592186044416
      message: accepted, but spec.options.quotaBackendBytes is more than 16 TiB. etcd maps its quota into memory, and does not start if that fails
    - expression: "!variables.compaction.matches('^[0-9.]+(ns|us|µs|ms)$|[0-9]{7}h|[0-9]{19}')"
      message: accepted, but spec.options.autoCompactionRetention is so short or so long that etcd may not start; use a value such as 1h
    - expression: "variables.countsRevisions || !variables.compaction.matches('^[0-9]{4,18}$')"
      message: accepted, but spec.options.autoCompactionRetention counts hours; to keep that many revisions, set autoCompactionMode to revision
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-likely-mistake
spec:
  policyName: etcd-operator-likely-mistake
  validationActions: [Warn]
