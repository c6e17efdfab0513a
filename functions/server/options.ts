import { parseArgs } from 'node:util';

export type Address = { readonly host: string | undefined; readonly port: number };

export type Options = {
  /** The directory with ca.crt, tls.crt and tls.key. Undefined only with `--insecure`. */
  readonly certificates: string | undefined;
  readonly address: Address;
  readonly healthAddress: Address;
  readonly metricsAddress: Address;
  readonly maxReceiveBytes: number;
  readonly lingerMs: number;
  readonly drainMs: number;
  readonly debug: boolean;
};

/** An invalid command line. The message is shown to the user. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

export const USAGE = `function-etcd: composition functions for EtcdCluster, served to Crossplane over gRPC

  --tls-certs-dir, --tls-server-certs-dir DIR   directory with ca.crt, tls.crt and tls.key
                                                (default: $TLS_SERVER_CERTS_DIR)
  --insecure                                    disable TLS and client authentication, for crossplane composition render
  --address HOST:PORT                           gRPC address for Crossplane (default :9443)
  --health-address HOST:PORT                    HTTP address for /healthz and /readyz (default :8081)
  --metrics-address HOST:PORT                   HTTP address for /metrics (default :8080)
  --max-recv-message-size MB                    maximum request size (default 16)
  --linger-seconds SECONDS                      how long to keep handling calls after SIGTERM while /readyz
                                                reports not ready (default 0)
  --drain-seconds SECONDS                       how long to wait for running calls after that (default 10)
  -d, --debug                                   log every call
  -h, --help                                    show this help
`;

/** Parses the command line, returning `help` for `--help`. Throws {@link UsageError}. */
export const parseOptions = (args: readonly string[], environment: NodeJS.ProcessEnv): Options | 'help' => {
  const values = parse(args);
  if (values.help === true) return 'help';
  const directory =
    values['tls-certs-dir'] ?? values['tls-server-certs-dir'] ?? (environment.TLS_SERVER_CERTS_DIR || undefined);
  const insecure = values.insecure === true;
  if (!insecure && (directory === undefined || directory === '')) {
    throw new UsageError(
      'no certificates: set --tls-certs-dir or TLS_SERVER_CERTS_DIR to a directory with ca.crt, tls.crt and tls.key, ' +
        'or pass --insecure to serve all clients without TLS',
    );
  }
  return {
    certificates: insecure ? undefined : directory,
    address: parseAddress('--address', values.address),
    healthAddress: parseAddress('--health-address', values['health-address']),
    metricsAddress: parseAddress('--metrics-address', values['metrics-address']),
    maxReceiveBytes:
      parseInteger('--max-recv-message-size', values['max-recv-message-size'], 1, MAX_MESSAGE_MB) * 1024 * 1024,
    lingerMs: parseInteger('--linger-seconds', values['linger-seconds'], 0, 3600) * 1000,
    drainMs: parseInteger('--drain-seconds', values['drain-seconds'], 1, 3600) * 1000,
    debug: values.debug === true,
  };
};

const MAX_MESSAGE_MB = 1024;

const parse = (args: readonly string[]) => {
  try {
    return parseArgs({
      args: [...args],
      strict: true,
      allowPositionals: false,
      options: {
        'tls-certs-dir': { type: 'string' },
        'tls-server-certs-dir': { type: 'string' },
        insecure: { type: 'boolean' },
        address: { type: 'string', default: ':9443' },
        'health-address': { type: 'string', default: ':8081' },
        'metrics-address': { type: 'string', default: ':8080' },
        'max-recv-message-size': { type: 'string', default: '16' },
        'linger-seconds': { type: 'string', default: '0' },
        'drain-seconds': { type: 'string', default: '10' },
        debug: { type: 'boolean', short: 'd' },
        help: { type: 'boolean', short: 'h' },
      },
    }).values;
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
};

/** Parses `:9443`, `127.0.0.1:9443` or `[::1]:9443`. Without a host, the server listens on all interfaces. */
const parseAddress = (flag: string, text: string): Address => {
  const match = /^(?:\[([^\]]+)\]|([^:[\]]*)):(\d{1,5})$/.exec(text);
  const port = Number(match?.[3]);
  if (match === null || port > 65535) {
    throw new UsageError(`${flag} is ${JSON.stringify(text)}; expected host:port or :port`);
  }
  return { host: match[1] ?? (match[2] || undefined), port };
};

const parseInteger = (flag: string, text: string, min: number, max: number): number => {
  const number = Number(text);
  if (!Number.isInteger(number) || number < min || number > max) {
    throw new UsageError(`${flag} is ${JSON.stringify(text)}; expected an integer from ${min} to ${max}`);
  }
  return number;
};

export const formatAddress = ({ host, port }: Address): string =>
  `${host === undefined ? '' : host.includes(':') ? `[${host}]` : host}:${port}`;
