/** Commands to copy for a problem with the data or the members of etcd. Those that give data up ask first, or lack a word. */
import { LABELS } from '../../api/names.ts';
import { edit, type Offer, snapshots, watch } from './actions.ts';
import { unknownMemberIn } from './message.ts';

export const replaceRefused: Offer = ({ member }, kubectl) =>
  member === undefined
    ? []
    : [
        {
          purpose:
            'or, if no other cluster needs this volume: delete it, and let a new member copy the data of the others',
          command: kubectl(`etcd replace ${member}`),
        },
      ];

/** The flags of kubectl have to stand before the two hyphens. */
export const makeRoom: Offer = (subject, kubectl) => {
  const { cluster } = subject;
  const [read, write] = ['', ' --write'].map((flag) => `${kubectl(`etcd ctl ${cluster}${flag}`)} --`);
  return [
    ...edit('options.quotaBackendBytes', 'to lose nothing, if the volumes have room: raise')(subject, kubectl),
    { purpose: 'or make room. First see which keys take it', command: kubectl(`etcd space ${cluster}`) },
    { purpose: 'delete keys that no application needs, if there are any', command: `${write} del PREFIX --prefix` },
    {
      purpose: 'then drop deleted keys and old versions. Present values stay, and watches that lag behind begin anew',
      command: `${write} compact --physical "$(${read} get / -w fields | sed -n 's/^"Revision" : //p')"`,
    },
  ];
};

/** With a majority, the operator replaces the member that differs. Without one, hashes do not tell which data is right. */
export const chooseData: Offer = (subject, kubectl) => {
  const { cluster, message = '' } = subject;
  return message.includes('no majority')
    ? [
        ...snapshots(subject, kubectl),
        {
          purpose:
            'unless you know whose data is wrong, return to a snapshot. The present volumes are kept. This shows what you would lose',
          command: kubectl(`etcd restore ${cluster}`),
        },
      ]
    : watch({ ...subject, member: undefined }, kubectl);
};

export const unknownMember: Offer = ({ cluster, message }, kubectl) => {
  const id = unknownMemberIn(message);
  return [
    {
      purpose: 'see whether that member has started',
      command: `${kubectl(`etcd ctl ${cluster}`)} -- member list -w table`,
    },
    ...(id === undefined
      ? []
      : [
          {
            purpose: 'only if no person is adding it on purpose: remove it',
            command: `${kubectl(`etcd ctl ${cluster} --write`)} -- member remove ${id}`,
          },
        ]),
  ];
};

export const foreignObjects: Offer = ({ cluster }, kubectl) => [
  {
    purpose: 'see who made them. Do not delete them',
    command: kubectl(`describe pod,pvc -l ${LABELS.cluster}=${cluster}`),
  },
];

/** A new cluster has no EtcdSnapshot to look at: its claim names the store. */
export const store: Offer = (subject, kubectl) =>
  subject.message?.includes('spec.bootstrap.restore.source') === true
    ? edit('spec.bootstrap.restore.source', 'repair the store, and the restore goes on by itself. Or correct')(
        subject,
        kubectl,
      )
    : snapshots(subject, kubectl);
