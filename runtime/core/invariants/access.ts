/** Invariants for changing certificates, and for setting or requiring a password. */
import type { ObservedPod } from '../cluster/observed.ts';
import { type ClusterState, isHealthyVoter } from '../cluster/state.ts';
import { isClientRole } from '../cluster/trust.ts';
import { allPods, forSteps, type Invariant } from './invariant.ts';

const checkPasswordStored = (s: ClusterState): string | undefined => {
  const { password, kept, accepted } = s.observed.auth ?? {};
  if (password?.known !== true) return 'the Secret has no password';
  if (password.tooLong !== undefined) return 'the password is too long for etcd';
  if (kept?.known !== true || kept.value === 'missing') return "the password is not stored in the operator's Secret";
  return accepted === 'none' ? "etcd accepts neither a password nor the operator's certificate" : undefined;
};

export const passwordStoredFirst: Invariant = {
  name: 'a password is set only after the operator has stored it, and required only with TLS or consent and, once clients are served, healthy members',
  check: forSteps({
    RecordAuth: (s, step) => {
      const { enabled } = s.observed.auth ?? {};
      return enabled?.known === true && enabled.value === step.enabled ? undefined : 'etcd does not report this state';
    },
    KeepPassword: (s, step) => {
      const { accepted } = s.observed.auth ?? {};
      return step.as !== 'inForce' || accepted === 'password'
        ? undefined
        : `the operator has not authenticated with the password in the Secret (login: ${accepted})`;
    },
    ChangePassword: checkPasswordStored,
    EnableAuth: (s) => {
      const lost = checkPasswordStored(s);
      if (lost !== undefined) return lost;
      const { tls, auth } = s.quorum?.spec ?? {};
      if (tls?.client === undefined && auth?.allowPlaintext !== true)
        return 'clients would send passwords in plaintext';
      // No client depends on a new cluster yet, and a member that starts late learns the setting from the Raft log.
      if (s.quorum?.status.phase === 'Bootstrapping' && !allPods(s).some(({ voterRole }) => voterRole))
        return undefined;
      const unhealthy = s.occupied.find((slot) => !isHealthyVoter(slot));
      return unhealthy === undefined ? undefined : `${unhealthy.member.name} is not a healthy voter`;
    },
  }),
};

/** A Pod that came with its volume from another namespace, and that never becomes a member here. */
const isCopiedPod = ({ slots, observed }: ClusterState, pod: ObservedPod): boolean =>
  (pod.container.id === undefined || pod.container.id !== pod.verifiedContainer) &&
  slots.some((slot) => slot.pod === pod && (slot.volume?.namespace ?? observed.namespace) !== observed.namespace);

/** Pods whose etcd may connect to others. Their trusted CAs were fixed when they were created. */
const connectingPods = (s: ClusterState): readonly ObservedPod[] =>
  allPods(s).filter(
    (pod) => pod.seed === undefined && (pod.phase === 'Running' || pod.phase === 'Pending') && !isCopiedPod(s, pod),
  );

export const certificatesTrusted: Invariant = {
  name: 'no member is presented with a certificate that it does not trust, and a CA stays trusted while a member presents a certificate from it',
  check: forSteps({
    BringUp: (s, { placements }) => {
      const needed = (s.observed.certificates ?? []).flatMap(({ role, inUse }) =>
        role === 'peer' && inUse.known ? (inUse.value?.secret.authorities ?? []) : [],
      );
      const placement = placements.find(
        ({ trust }) => trust?.peer !== undefined && needed.some(({ pem }) => trust.peer?.includes(pem) !== true),
      );
      return placement === undefined
        ? undefined
        : `${placement.member.name} would not trust every certificate that its peers may present`;
    },
    UseCertificate: (s, { role, what, from, fingerprint, authorities }) => {
      const observed = s.observed.certificates?.find((certificate) => certificate.role === role);
      const offered = observed?.secret.known === true ? observed.secret.value : undefined;
      const inUse = observed?.inUse.known === true ? observed.inUse.value?.secret : undefined;
      // The step takes the certificate from the copy itself, so members keep presenting the same one.
      const isKept =
        inUse?.leaf?.fingerprint === fingerprint &&
        (what === 'widen' || (observed?.inUse.known === true && observed.inUse.value?.name === from));
      const presented = isKept
        ? inUse
        : [offered, inUse].find((certificate) => certificate?.leaf?.fingerprint === fingerprint);
      const anchor = presented?.authorities.find((ca) => ca.fingerprint === presented.leaf?.trustedBy);
      if (anchor === undefined) return `no known CA has signed the certificate ${fingerprint.slice(0, 16)}`;
      if (!authorities.includes(anchor.pem)) return `${anchor.subject} would not be trusted`;
      if (role !== 'server' && !isKept) {
        const as = role === 'peer' ? 'peer' : 'client';
        const other = connectingPods(s).find(({ trust }) => trust?.[as]?.includes(anchor.pem) === false);
        if (other !== undefined) return `${other.name} does not trust ${anchor.subject}`;
      }
      const dropped = (inUse?.authorities ?? []).find(({ pem }) => !authorities.includes(pem));
      if (dropped === undefined || isClientRole(role)) return undefined;
      // etcd does not start with a CA that it cannot parse, so such a member presents nothing until that CA is dropped.
      const stopsMembers = inUse?.authorities.some(
        ({ pem, rejected }) => rejected !== undefined && !authorities.includes(pem),
      );
      const unconfirmed = connectingPods(s).find(
        ({ shows: presentedByPod, config, container }) =>
          (stopsMembers !== true || container.state === 'running') &&
          config?.includes(role === 'peer' ? 'peer-transport-security' : 'client-transport-security') === true &&
          (presentedByPod?.[role]?.known !== true || presentedByPod[role].value !== fingerprint),
      );
      return unconfirmed === undefined
        ? undefined
        : `${unconfirmed.name} has not been observed with the new certificate and may still present one from ${dropped.subject}`;
    },
  }),
};
