import { useMemo } from 'preact/hooks'
import { MessageDiagram } from '../diagram/message-diagram.tsx'
import { ReplayControls, useReplay } from '../diagram/replay.tsx'
import { Button, Segmented } from '../ui/controls.tsx'
import { Icon } from '../ui/icon.tsx'
import { ROOT } from '../ui/links.ts'
import { setView } from '../ui/router.ts'
import { useShortcut } from '../ui/shortcuts.ts'
import { ProblemNote, Waiting } from '../ui/states.tsx'
import { clockText, dateTimeText, zoneName } from '../ui/time.ts'
import { MissingStory } from './missing-story.tsx'
import { sourceText } from './sentences.ts'
import { storyScene } from './story-scene.ts'
import type { Paxos, Story, StoryType } from './story.ts'
import { STORY_TYPES, type Shown } from './use-stories.ts'

const VIEWS = {
  slot: { name: 'One record’s path', short: 'Record', lesson: 2 },
  election: { name: 'Last election', short: 'Election', lesson: 3 },
  'catch-up': { name: 'Last catch-up', short: 'Catch-up', lesson: 7 },
} as const
/** The lesson to link to for an election that no failure caused. */
const FIRST_ELECTION_LESSON = 1

function show(type: StoryType, slot?: number): void {
  setView({ view: slot === undefined ? type : undefined, slot, ballot: undefined })
}

interface StoryViewProps {
  shown: Shown
  state: Paxos
  down: readonly string[]
}

export function StoryView({ shown, state, down }: StoryViewProps) {
  const { story, type, feed } = shown
  const isOlder =
    type === 'election' && shown.ballot !== undefined && shown.ballot !== feed.elections[0]?.ballot
  const options = STORY_TYPES.map((each) => {
    const { name, short } = VIEWS[each]
    const long = each === type && isOlder ? `Election ${shown.ballot}` : name
    return [
      each,
      <>
        <span class="wide-only">{long}</span>
        <span class="phone-only">{short}</span>
      </>,
    ] as const
  })
  return (
    <div class="story">
      <Segmented label="View" options={options} value={type} onChange={(each) => show(each)} />
      {story ? (
        <Diagram story={story} shown={shown} state={state} down={down} />
      ) : (
        <div class="placeholder panel">
          {feed.isLoaded ? (
            <MissingStory shown={shown} state={state} />
          ) : feed.problem ? (
            <ProblemNote problem={feed.problem} />
          ) : (
            <Waiting lines={6} />
          )}
        </div>
      )}
      <p class="lesson small faint">
        {story && `${sourceText(story)} `}
        <a
          href={`${ROOT}learn/${type === 'election' && story?.events.every(({ kind }) => kind !== 'down') ? FIRST_ELECTION_LESSON : VIEWS[type].lesson}`}
        >
          Try it here
        </a>{' '}
        in a simulated cluster, where you can break things.
      </p>
    </div>
  )
}

function Diagram({ story, shown, state, down }: StoryViewProps & { story: Story }) {
  const { type, isLive, isHeld, hold } = shown
  const scene = useMemo(() => storyScene(story, state.voters, isLive ? down : []), [story])
  const player = useReplay(scene)
  // Wraps a replay control so that it first pins the live slot in the URL. Otherwise the next sample would replace it mid-replay.
  const pinned =
    <Args extends unknown[]>(run: (...args: Args) => void) =>
    (...args: Args) => {
      if (isLive) pause()
      run(...args)
    }
  const pause = (): void => {
    shown.feed.keep(story)
    show('slot', story.slot)
  }
  const toggleLive = () => (isLive ? pause() : show('slot'))
  useShortcut('space', 'Pause or resume the live samples', () => type === 'slot' && toggleLive())
  const replay = {
    ...player,
    seek: pinned(player.seek),
    step: pinned(player.step),
    toggle: pinned(player.toggle),
  }
  const [enter, leave] = [() => hold(story), () => hold(undefined)]
  return (
    <>
      <div class="tools row">
        <span class="small faint wide-only" title={dateTimeText(story.time)}>
          {isHeld
            ? 'held while you point at it'
            : isLive
              ? 'live, one slot a second'
              : `${clockText(story.time)} ${zoneName(story.time)}`}
        </span>
        {type === 'slot' && (
          <Button look="small" onClick={toggleLive}>
            <Icon name={isLive ? 'pause' : 'play'} size={14} />
            {isLive ? 'Hold' : 'Go live'}
          </Button>
        )}
        <ReplayControls replay={replay} />
      </div>
      <div class="canvas" onPointerEnter={enter} onPointerLeave={leave} onFocusIn={enter} onFocusOut={leave}>
        <MessageDiagram scene={scene} replay={replay} label={VIEWS[type].name} />
      </div>
    </>
  )
}
