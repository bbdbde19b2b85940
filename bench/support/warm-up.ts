/** A run that beats all earlier ones by less than this is noise. */
const GAIN_MIN = 1.03
const STEADY_RUNS = 2
/** On a shared machine, two slow runs can also be bad luck. */
const RUNS_MIN = 5
const RUNS_MAX = 15

/**
 * Repeats a run of a few seconds until its rate is steady, which means that two runs in a row have not beaten the best one. V8 and the JVM
 * need 10 to 30 s to compile their hot code, and comparing a warm system with a cold one would be unfair.
 */
export async function warmUp(name: string, rateOfRun: () => Promise<number>): Promise<void> {
  let [best, steadyCount] = [0, 0]
  for (let run = 1; run <= RUNS_MAX; run++) {
    const rate = await rateOfRun()
    steadyCount = rate > best * GAIN_MIN ? 0 : steadyCount + 1
    best = Math.max(best, rate)
    if (steadyCount >= STEADY_RUNS && run >= RUNS_MIN) return
  }
  console.log(`${name} was still getting faster after ${RUNS_MAX} runs, so its figures are too low.`)
}
