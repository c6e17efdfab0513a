import { unknown } from '../cluster/fact.ts';
import type { Step } from '../cluster/steps.ts';
import { downgrade } from './downgrade.ts';
import { all, operation, type Setup, summarize, table } from './rollout.fixture.ts';

const toLower = (setup: Setup = {}): Setup => ({ update: 'none', spec: { version: '3.5.35' }, ...setup });
const withData = (storageVersion: string): Setup => all({ etcd: { downgradeTarget: '3.5.0', storageVersion } });
const outcome = (step: Step | undefined) =>
  step?.do === 'Downgrade' ? `${step.action} ${step.target}` : summarize(step);

table('a downgrade', (s) => outcome(downgrade.evaluate(s)), {
  'is enabled': [toLower(), 'enable 3.5'],
  'waits for a membership change': [toLower({ status: operation('AddMember') }), undefined],
  'waits for a member that is not ready': [toLower({ last: { is: 'unready' } }), undefined],
  'waits for a ready member that does not respond': [
    toLower({ last: { pod: { etcd: unknown('timeout') } } }),
    undefined,
  ],
  'waits while no version is known': [toLower(all({ is: 'silent' })), undefined],
  'is refused across two minor versions': [toLower(all({ etcd: { version: '3.7.3' } })), /^AskHuman UpgradeRefused/],
  'waits for the migration': [toLower(withData('3.6.0')), /is migrating its data to 3.5/],
  'then waits for the EtcdMembers': [toLower(withData('3.5.0')), /has migrated its data to 3.5/],
  'then leaves the rest to the rollout': [toLower({ ...withData('3.5.0'), update: { version: '3.5.35' } }), undefined],
  'is cancelled by a revert': [{ update: 'none', ...withData('3.5.0') }, 'cancel 3.5'],
});
