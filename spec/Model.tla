------------------------------- MODULE Model -------------------------------
(***************************************************************************)
(* The actions of Synod.tla within bounds, so that TLC can visit every     *)
(* state. models.ts has the values of the constants.                       *)
(***************************************************************************)
EXTENDS Invariants

CONSTANTS
  Ballots,     \* The ballots that may campaign.
  SlotsMax,
  PendingMax,  \* A replica with this many pending persists waits for its disk.
  NextVoters,  \* NextVoters[c] is the set of stores that a stop-sign of configuration c names.
  Opening,     \* The first steps of every run, each as <<name, broker>>.
  Landmarks,   \* The situations that the model must reach.
  \* The brokers that do these things, as often as they like:
  Pulling, Trimming, Reading, Restarting, Damaged, Recreated, Wiped, LosingWrites

VARIABLE opened \* The number of steps of the opening that are done.

-----------------------------------------------------------------------------
(* Some messages in flight are not tried, because they change nothing or others have the same effect.
   A commit index in an Accept equals a
   Learn that follows it. The Accept with the fewest entries is compared least, so it passes whenever another one
   does. The base of an AcceptSync matters only to a damaged log. *)

IsCandidate(ballot) == replica[OwnerOf(ballot)].role = "candidate" /\ replica[OwnerOf(ballot)].promised = ballot

LeaderMessages(s) ==
  LET b == ballots[s.promised]
      commit == b.configuration.fromSlot
  IN IF s.acceptedBallot # s.promised
     THEN { [kind |-> "AcceptSync", ballot |-> s.promised, log |-> Take(b.log, end), base |-> base, commit |-> commit] :
            end \in AdoptionEntries(b.adopted)..Len(b.log), base \in {0} \cup s.damaged }
     ELSE { [kind |-> "Accept", ballot |-> s.promised, log |-> Take(b.log, end), previous |-> Min(end, Len(s.log)),
             commit |-> commit] : end \in (Min(b.votes[s.broker], Len(s.log)) + 1)..Len(b.log) }
          \cup { [kind |-> "Learn", ballot |-> s.promised, commit |-> slot] : slot \in (s.commit + 1)..Len(b.log) }

Messages(s) ==
  {m \in sent : /\ m.kind = "Prepare" /\ OwnerOf(m.ballot) # s.broker
                /\ m.ballot > s.promised \/ (m.ballot = s.promised /\ IsCandidate(m.ballot))}
  \cup (IF s.promised \in DOMAIN ballots /\ OwnerOf(s.promised) # s.broker THEN LeaderMessages(s) ELSE {})
  \cup (IF s.broker \notin Pulling THEN {}
        ELSE {[kind |-> "SyncChunk", log |-> Take(applied, end)] : end \in (s.commit + 1)..Len(applied)}
             \cup UNION {CheckpointsAt(m.slot) : m \in {each \in sent : each.kind = "SyncReset"}})

\* An entry is identified by its slot and origin, so one value is enough.
Proposals(s) ==
  {Entry(s.promised, 1, {})}
  \cup IF s.configuration.number \in DOMAIN NextVoters
       THEN {Entry(s.promised, 1, NextVoters[s.configuration.number])} ELSE {}

Protocol(r) ==
  LET s == replica[r] IN
  \/ \E ballot \in Ballots : Campaign(r, ballot)
  \/ Lead(r)
  \/ s.role = "leader" /\ Len(s.log) < SlotsMax /\ \E entry \in Proposals(s) : Propose(r, <<entry>>)
  \/ s.role = "leader" /\ \E slot \in 1..SlotsMax : Commit(r, slot)
  \/ \E m \in Messages(s) : Receive(r, m, 0)
  \/ r \in Trimming /\ \E slot \in (s.logStart + 1)..(s.commit + 1) : Trim(r, slot)
  \/ \E slot \in s.damaged : Repair(r, slot)
  \/ s.known > s.commit /\ CommitKnown(r)
  \/ r \in Reading /\ reads = {} /\ BeginRead(r, 1)
  \/ \E read \in reads : r \notin read.confirmedBy /\ ConfirmReads(r, read.ballot)

\* A surviving pending persist equals a Persisted step before the crash, so a restart here loses them all.
Fault(r) ==
  LET s == replica[r]
      disk == s.disk
  IN
  \/ /\ r \in Restarting
     /\ \E known \in (disk.logStart - 1)..disk.known : Restart(r, disk, known, known, {})
  \/ /\ r \in Damaged
     /\ \E slot \in disk.logStart..Len(disk.log), known \in {disk.logStart - 1, disk.known} :
          Restart(r, disk, disk.logStart - 1, known, {slot})
  \/ r \in Recreated /\ Recreate(r, Max(1, Max(s.configuration.number, s.minConfiguration)))
  \/ r \in Wiped /\ Wipe(r, r + 10)
  \/ /\ r \in LosingWrites /\ s.store = r /\ disk.log # <<>>
     /\ \E older \in {Empty(r, 0), [disk EXCEPT !.log = Take(@, Len(@) - 1), !.known = 0]} :
          /\ older.acceptedBallot \in DOMAIN ballots => Len(older.log) >= ballots[older.acceptedBallot].adopted
          /\ Len(older.log) >= Max(older.logStart - 1, older.configuration.fromSlot)
          /\ LoseWrites(r, Brokers \ {r}, older, 0, {})

ModelInit == Init /\ opened = 0

Next ==
  \E r \in Brokers :
    /\ opened < Len(Opening) => r = Opening[opened + 1][2]
    /\ \/ Len(replica[r].pending) < PendingMax /\ Protocol(r)
       \/ Persisted(r)
       \/ Fault(r)
    /\ IF opened < Len(Opening) THEN last'.name = Opening[opened + 1][1] /\ opened' = opened + 1
       ELSE opened' = opened

(* States that differ only in things that can no longer matter count as one: promises to a ballot that is not a
   candidate's, votes for slots that are chosen anyway, and the latest step. *)
View ==
  << replica, applied, reads, opened,
     {m \in sent : m.kind = "Promise" => IsCandidate(m.ballot)},
     [b \in DOMAIN ballots |->
        LET chosen == Len(ChosenAt(b)) IN
        [ballots[b] EXCEPT !.votes = [r \in Brokers |-> Max(@[r], chosen)]]] >>

-----------------------------------------------------------------------------
(* A model that never reaches the hard cases proves nothing. TLC prints each landmark when it gets there. *)

IsReached(landmark) ==
  LET step == last'.name
      HoldsOtherLog(s) == s.acceptedBallot \in DOMAIN ballots /\ ~IsPrefix(s.log, ballots[s.acceptedBallot].log)
  IN
  CASE landmark = "a leader adopts the log of another voter" -> step = "Lead" /\ After.log # Before.log
    [] landmark = "an AcceptSync replaces entries" -> step = "AcceptSync" /\ ~IsPrefix(Before.log, After.log)
    [] landmark = "a learned entry replaces an accepted one" -> step = "SyncChunk" /\ ~IsPrefix(Before.log, After.log)
    [] landmark = "accepted entries stay above learned ones" -> step = "SyncChunk" /\ Len(After.log) > After.commit
    [] landmark = "a promise reports learned entries under an old ballot" ->
         step = "Prepare" /\ last'.sent # {} /\ HoldsOtherLog(After)
    [] landmark = "an Accepted covers a different entry" ->
         \E m \in last'.sent : m.kind = "Accepted" /\ step = "Accept"
                               /\ ~Agree(After.log, ballots[m.ballot].log, m.lastSlot)
    [] landmark = "a crash loses a promise" -> step = "Restart" /\ After.promised < Before.promised
    [] landmark = "a crash loses an applied entry" -> step = "Restart" /\ Len(After.log) < Before.commit
    [] landmark = "a crash loses an activation" ->
         step = "Restart" /\ After.configuration.number < Before.configuration.number
    [] landmark = "a new leader adopts a stop-sign" -> step = "Lead" /\ EndsWithStopSign(After)
    [] landmark = "a stop-sign is replaced" -> EndsWithStopSign(Before) /\ StopSignsOf(After.log) = {} /\ ~Forgets
    [] landmark = "the second configuration chooses an entry" -> step = "Commit" /\ Before.configuration.number = 2
    [] landmark = "a recreated replica is named in a configuration that it has forgotten" ->
         After.store \in After.configuration.voters /\ ~VotesIn(After)
    [] landmark = "a recreated replica votes again" -> step = "Prepare" /\ After.minConfiguration > 0 /\ last'.sent # {}
    [] landmark = "a reset keeps the tail" ->
         step = "SyncReset" /\ After.logStart > Before.logStart /\ Len(After.log) >= After.logStart
    [] landmark = "a reset drops the tail" -> step = "SyncReset" /\ ~IsPrefix(Before.log, After.log)
    [] landmark = "a late reset is ignored" -> step = "SyncReset" /\ After = Before
    [] landmark = "a reset brings a later configuration" ->
         step = "SyncReset" /\ After.configuration.number > Max(1, Before.configuration.number)
    [] landmark = "a damaged replica promises without a vote" ->
         step = "Prepare" /\ After.promised > Before.promised /\ last'.sent = {} /\ After.damaged # {}
    [] landmark = "an AcceptSync replaces a damaged entry" -> step = "AcceptSync" /\ After.damaged # Before.damaged
    [] landmark = "a repair lets the commit index advance" -> step = "CommitKnown" /\ After.commit > Before.commit
    [] landmark = "a store loses a chosen entry" ->
         step \in {"Wipe", "LoseWrites"} /\ applied # <<>> /\ IsPrefix(applied, Before.log) /\ After.log = <<>>
    [] landmark = "a replacement store votes" -> step = "AcceptSync" /\ After.store > 10 /\ last'.sent # {}
    [] landmark = "a read is confirmed" -> \E read \in reads : MayServe(read) /\ read.slot > 0
    [] landmark = "a deposed leader begins a read" -> \E read \in reads : read.slot < read.appliedBefore

\* TLC's register 1 holds the landmarks that are still missing.
ASSUME TLCSet(1, Landmarks)
NoteLandmarks ==
  \A landmark \in TLCGet(1) :
    IsReached(landmark) => TLCSet(1, TLCGet(1) \ {landmark}) /\ PrintT(<<"reached", landmark>>)
=============================================================================
