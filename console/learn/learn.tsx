import { majority } from '../../src/base/majority.ts'
import { MessageDiagram } from '../diagram/message-diagram.tsx'
import { ReplayControls, type Replay } from '../diagram/replay.tsx'
import { hueOf } from '../ui/brokers.tsx'
import { Button, CopyButton } from '../ui/controls.tsx'
import { PageHead } from '../ui/layout.tsx'
import { ROOT } from '../ui/links.ts'
import { type ScreenProps } from '../ui/router.ts'
import { BrokerCards } from './broker-cards.tsx'
import { upCount } from './lab/snapshot.ts'
import { Network, Producer, Settings } from './lab-controls.tsx'
import { feedbackOf, runLesson, usualSituation, type Lesson } from './lesson.ts'
import { LESSONS } from './lessons.ts'
import { useLab, type Lab } from './use-lab.ts'

const lessonLink = (index: number): string => `${ROOT}learn/${index + 1}`

export function Learn({ params: [number] }: ScreenProps) {
  const index = Number(number || 1) - 1
  return (
    <div class="learn">
      <PageHead
        title="Learn Paxos by breaking it"
        lead="The brokers on this page run the same code as real ones. Only time, network and disks are simulated."
      />
      <nav aria-label="Lessons">
        {LESSONS.map(({ title }, at) => (
          <a
            href={lessonLink(at)}
            aria-current={at === index ? 'page' : undefined}
            aria-label={`${at + 1} ${title}`}
          >
            <b>{at + 1}</b> <span>{title}</span>
          </a>
        ))}
      </nav>
      <LessonView lesson={LESSONS[index]!} index={index} />
    </div>
  )
}

function LessonView({ lesson, index }: { lesson: Lesson; index: number }) {
  const lab = useLab(lesson)
  const { scene, replay } = lab
  const hue = (broker: number): string => hueOf(broker, scene.brokers)
  const steps = lab.isChanged || replay.atMs === Infinity ? undefined : lesson.steps
  return (
    <div class={steps ? 'lesson guided' : 'lesson'}>
      <div class="lesson-text">
        <div class="setting">
          <h2>{lesson.title}</h2>
          <Prose text={lesson.setting} />
        </div>
        {steps ? (
          <Guide steps={steps} replay={replay} />
        ) : (
          <>
            <div>
              {lab.isChanged && !lesson.adjustable?.includes('size') && (
                <p class="small faint">Before your changes:</p>
              )}
              <Prose text={lesson.story} />
            </div>
            <Question lesson={lesson} lab={lab} index={index} />
          </>
        )}
      </div>
      <div class="lab">
        <div class="stage">
          <div class="row">
            <ReplayControls replay={replay} />
            <Settings lesson={lesson} lab={lab} />
            <span class="grow" />
            {lab.isChanged && <Button onClick={() => lab.play('', Infinity)}>Start over</Button>}
            <CopyButton text={() => location.href} label="Copy link" icon="link" look="" />
          </div>
          <MessageDiagram
            scene={scene}
            replay={replay}
            hue={hue}
            isQuiet={steps !== undefined}
            label={`Messages between the brokers: ${lesson.title}`}
          />
        </div>
        {lab.isFull && (
          <p class="note attention" role="status">
            This experiment has reached its maximum length. Step back, or start over.
          </p>
        )}
        <BrokerCards lab={lab} hue={hue} />
        <div class="outside">
          <Producer lab={lab} />
          <Network lab={lab} />
        </div>
      </div>
    </div>
  )
}

function Guide({ steps, replay }: { steps: NonNullable<Lesson['steps']>; replay: Replay }) {
  const at = steps.findIndex(([atMs]) => atMs >= replay.atMs)
  const [nextMs] = steps[at + 1] ?? []
  const next = (): void => {
    replay.seek(nextMs ?? Infinity)
    // On a phone, the diagram is below the visible area, so scroll to it at the first step.
    if (at === 0 && matchMedia('(width <= 760px)').matches) document.querySelector('.stage')?.scrollIntoView()
  }
  return (
    <div class="question panel">
      <p class="small faint">
        Step {at + 1} of {steps.length}
      </p>
      <div role="status">
        <Prose text={steps[at]![1]} />
      </div>
      <div class="row">
        <Button look="primary" onClick={next}>
          {at === 0 ? 'Start' : nextMs === undefined ? 'Try it yourself' : 'Next step'}
        </Button>
        {nextMs !== undefined && (
          <Button look="plain" onClick={() => replay.seek(Infinity)}>
            Show all
          </Button>
        )}
      </div>
    </div>
  )
}

function Question({ lesson, lab, index }: { lesson: Lesson; lab: Lab; index: number }) {
  const { ask, how, rewindToMs, solution } = lesson.question
  const feedback = lab.replay.atMs >= lab.scene.toMs ? feedbackOf(lesson, lab.run) : undefined
  const next = LESSONS[index + 1]
  const { size, quorum } = lab.run.situation
  const isStuck = lab.isChanged && quorum === 'majority' && upCount(lab.now) < majority(size)
  const showSolution = (): void => {
    const added = runLesson(lesson, solution).situation.actions.find(({ atMs }) =>
      usualSituation(lesson).actions.every((action) => action.atMs !== atMs),
    )
    lab.play(solution, added?.atMs ?? 0)
  }
  return (
    <div class="question panel">
      <h3>
        <span class="small faint">Try it</span>
        <Marked text={ask} />
      </h3>
      <div role="status">
        {feedback === undefined ? (
          <p class="muted">
            <Marked text={how} />
          </p>
        ) : (
          <Prose text={feedback} />
        )}
        {feedback === undefined && isStuck && (
          <p class="attention">Too few brokers are running: a majority is {majority(size)}.</p>
        )}
      </div>
      <div class="row">
        {feedback === undefined && rewindToMs !== undefined && (
          <Button
            look={lab.isChanged || lab.replay.atMs === rewindToMs ? '' : 'primary'}
            onClick={() => lab.rewind(rewindToMs)}
          >
            Rewind
          </Button>
        )}
        {feedback === undefined && <Button onClick={showSolution}>Show me</Button>}
        {lab.isChanged && (
          <Button look="plain to-diagram" onClick={() => document.querySelector('.stage')?.scrollIntoView()}>
            See the diagram ↑
          </Button>
        )}
        {next && (
          <a class={feedback === undefined ? 'button plain' : 'button primary'} href={lessonLink(index + 1)}>
            {feedback === undefined ? 'Skip' : `Next: ${next.title}`}
          </a>
        )}
      </div>
    </div>
  )
}

function Marked({ text }: { text: string }) {
  return (
    <span>
      {text
        .split('**')
        .map((part, index) =>
          index % 2 === 0 ? part : <b class={part.length === 1 ? 'record' : ''}>{part}</b>,
        )}
    </span>
  )
}

function Prose({ text }: { text: string }) {
  return (
    <p class="prose">
      <Marked text={text} />
    </p>
  )
}
