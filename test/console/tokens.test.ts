import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'

type Triple = readonly number[]

const GROUNDS = ['paper', 'panel', 'sunk']
const BROKERS = [1, 2, 3, 4, 5].map((id) => `broker-${id}`)
/** How linear RGB appears without one type of cone (Machado, Oliveira and Fernandes, 2009). */
const VISIONS = {
  normal: [
    [1, 0, 0],
    [0, 1, 0],
    [0, 0, 1],
  ],
  protanopia: [
    [0.152286, 1.052583, -0.204868],
    [0.114503, 0.786281, 0.099216],
    [-0.003882, -0.048116, 1.051998],
  ],
  deuteranopia: [
    [0.367322, 0.860646, -0.227968],
    [0.280085, 0.672501, 0.047413],
    [-0.01182, 0.04294, 0.968881],
  ],
  tritanopia: [
    [1.255528, -0.076749, -0.178779],
    [-0.078411, 0.930809, 0.147602],
    [0.004733, 0.691367, 0.3039],
  ],
}
/** The two steps from linear RGB to Oklab (Ottosson, 2020). */
const TO_CONES = [
  [0.41222147, 0.53633254, 0.05144599],
  [0.2119035, 0.68069955, 0.10739696],
  [0.08830246, 0.28171884, 0.6299787],
]
const TO_OKLAB = [
  [0.21045426, 0.79361779, -0.00407205],
  [1.9779985, -2.42859221, 0.45059371],
  [0.02590404, 0.78277177, -0.80867577],
]
/** People notice a difference of about 0.02 in Oklab. */
const DISTANCE_MIN = 0.06

const dot = (a: Triple, b: Triple): number => a.reduce((sum, value, at) => sum + value * (b[at] ?? 0), 0)
const times = (matrix: readonly Triple[], vector: Triple): number[] => matrix.map((row) => dot(row, vector))
const css = readFileSync('console/style/tokens.css', 'utf8')
const tokens = new Map(
  [...css.matchAll(/--([\w-]+): light-dark\(#(\w{6}), #(\w{6})\)/g)].map(([, name, ...pair]) => [name, pair]),
)

for (const [index, theme] of ['light', 'dark'].entries()) {
  const linear = (name: string): Triple => {
    const hex = tokens.get(name)?.[index]
    assert.ok(hex, `There is no token --${name}.`)
    return [...Buffer.from(hex, 'hex')].map((byte) =>
      byte <= 10 ? byte / 255 / 12.92 : ((byte / 255 + 0.055) / 1.055) ** 2.4,
    )
  }
  const assertContrast = (min: number, colours: readonly string[], grounds: readonly string[]): void => {
    for (const pair of colours.flatMap((colour) => grounds.map((ground) => [colour, ground]))) {
      const levels = pair.map((name) => dot([0.2126, 0.7152, 0.0722], linear(name)) + 0.05)
      const contrast = Math.max(...levels) / Math.min(...levels)
      assert.ok(contrast >= min, `${pair.join(' on ')}: ${contrast.toFixed(2)}`)
    }
  }

  test(`${theme}: text has a contrast of 4.5 to 1`, () => {
    const texts = [
      'ink',
      'ink-2',
      'ink-3',
      'trouble',
      'attention',
      'json-string',
      'json-number',
      'json-literal',
    ]
    assertContrast(4.5, texts, GROUNDS)
    for (const kind of ['trouble', 'attention'])
      assertContrast(4.5, ['ink', 'ink-2', kind], [`${kind}-ground`])
    for (const broker of BROKERS) assertContrast(4.5, [`on-${broker}`], [broker])
  })

  test(`${theme}: the hue of each broker has a contrast of 3 to 1`, () => assertContrast(3, BROKERS, GROUNDS))

  test(`${theme}: the first three brokers differ for every kind of colour blindness`, () => {
    for (const [vision, matrix] of Object.entries(VISIONS)) {
      const seen = BROKERS.slice(0, 3).map((name) => {
        const rgb = times(matrix, linear(name)).map((value) => Math.min(1, Math.max(0, value)))
        return times(TO_OKLAB, times(TO_CONES, rgb).map(Math.cbrt))
      })
      for (const [at, one] of seen.entries()) {
        const distance = Math.hypot(...one.map((value, axis) => value - (seen[(at + 1) % 3]?.[axis] ?? 0)))
        assert.ok(
          distance >= DISTANCE_MIN,
          `${vision}: broker ${at + 1} and the next differ by ${distance.toFixed(3)}`,
        )
      }
    }
  })
}
