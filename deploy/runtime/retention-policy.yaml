# Warns about an edit that keeps fewer backups, because a revert does not bring deleted ones back. Keep it in step with
# kubectl/simulate/retention.ts, which tells `kubectl etcd plan` the same.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-shorter-retention
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ['*']
        operations: [UPDATE]
        resources: [etcdclusters]
  matchConditions:
    - name: bootstrapped
      expression: dyn(oldObject).?status.?clusterID.hasValue()
    - name: backup-changed
      expression: >-
        has(dyn(oldObject).spec.backup) && has(dyn(object).spec.backup) &&
        dyn(object).spec.backup != dyn(oldObject).spec.backup
  variables:
    - name: backups
      expression: '[dyn(oldObject).spec.backup, dyn(object).spec.backup]'
    # 0 is the first store and 1 the second, which inherits what it does not set.
    - name: stores
      expression: 'variables.backups.all(backup, has(backup.second)) ? [0, 1] : [0]'
    # Each of the following has, for each store, the value before the edit and the value after it.
    - name: rules
      expression: >-
        variables.stores.map(store, variables.backups.map(backup,
        store == 1 && has(backup.second.retention) ? backup.second.retention : backup.?retention.orValue({})))
    - name: keepFor
      expression: >-
        variables.stores.map(store, variables.backups.map(backup,
        store == 1 && has(backup.second.keepFor) ? backup.second.keepFor : backup.?continuous.?keepFor.orValue('7d')))
    - name: maxAge
      expression: variables.rules.map(pair, pair.map(rules, rules.?maxAge.orValue('9999999999d')))
    - name: maxTotalSize
      expression: variables.rules.map(pair, pair.map(rules, rules.?maxTotalSize.orValue('1Ei')))
    - name: keepsAll
      expression: >-
        variables.rules.map(pair, pair.map(rules, !has(rules.keepLast) && !has(rules.keepDaily) && !has(rules.keepWeekly)))
    # For maxAge and keepFor, whether it is shorter in each store.
    - name: isShorter
      expression: >-
        [variables.maxAge, variables.keepFor].map(stores, stores.map(pair, pair.map(age,
        int(string(age).substring(0, size(age) - 1)) * {'m': 1, 'h': 60, 'd': 1440}[string(age).substring(size(age) - 1)]))
        .map(minutes, minutes[1] < minutes[0]))
    # For each store, the fields that keep less.
    - name: lowered
      expression: >-
        variables.stores.map(store,
        ['keepLast', 'keepDaily', 'keepWeekly'].filter(keep, variables.keepsAll[store][0] ? keep in variables.rules[store][1] :
        !variables.keepsAll[store][1] && variables.rules[store][1][?keep].orValue(0) < variables.rules[store][0][?keep].orValue(0))
        .map(keep, 'retention.' + keep) +
        (variables.isShorter[0][store] ? ['retention.maxAge'] : []) +
        (quantity(variables.maxTotalSize[store][1]).isLessThan(quantity(variables.maxTotalSize[store][0])) ? ['retention.maxTotalSize'] : []) +
        (variables.isShorter[1][store] && has(variables.backups[1].continuous) ? [store == 0 ? 'continuous.keepFor' : 'keepFor'] : []))
  validations:
    - expression: size(variables.lowered[0]) == 0
      messageExpression: >-
        'backups that no longer fit ' + variables.lowered[0].map(field, 'spec.backup.' + field).join(', ') +
        ' are permanently deleted'
    - expression: size(variables.stores) == 1 || size(variables.lowered[1]) == 0
      messageExpression: >-
        'backups that no longer fit ' + variables.lowered[1].map(field, 'spec.backup.second.' + field).join(', ') +
        ' are permanently deleted'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-shorter-retention
spec:
  policyName: etcd-operator-shorter-retention
  validationActions: [Warn]
