// The faults that a visitor adds. Each is one more `--set`.

export const FAULTS = {
  Crash: (node: string, at: string) => `{kind="crash",nodes="${node}",at="${at}"}`,
  Pause: (node: string, at: string, length: string) => `{kind="pause",nodes="${node}",at="${at}",for="${length}"}`,
  Isolate: (node: string, at: string, length: string) =>
    `{kind="partition",isolate="${node}",at="${at}",for="${length}"}`,
};

export function isAddedFault(setting: string): boolean {
  return /^faults(\.\d+=|=\[)\{kind=/.test(setting);
}

/** The setting that adds a fault to a scenario that has `count` faults. */
export function faultSetting(fault: string, count: number): string {
  return count ? `faults.${count}=${fault}` : `faults=[${fault}]`;
}

/** Removes a setting. If it adds a fault to the `count` faults of the text, the later faults move up. */
export function withoutSetting(settings: string[], index: number, count: number): string[] {
  const kept: string[] = [];
  let oldCount = count;
  let newCount = count;
  for (const [position, setting] of settings.entries()) {
    const fault = /\{.*\}/.exec(setting)?.[0] ?? "";
    const addsFault = setting === faultSetting(fault, oldCount);
    if (addsFault) oldCount++;
    if (position !== index) kept.push(addsFault ? faultSetting(fault, newCount++) : setting);
  }
  return kept;
}
