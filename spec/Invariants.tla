----------------------------- MODULE Invariants -----------------------------
(***************************************************************************)
(* What must hold (docs/explanation/protocol.md#invariants). A formula of the form     *)
(* [][...]_vars speaks of a step: x' is the value of x after it.           *)
(***************************************************************************)
EXTENDS Synod

\* A slot is chosen when a majority has accepted it from one leader, whether or not any replica knows that.
ChosenAt(ballot) ==
  LET b == ballots[ballot]
      ends == {0} \cup {b.votes[r] : r \in Brokers}
      IsChosen(slot) == VoteCount(ballot, slot) >= Majority(b.configuration.voters)
  IN Take(b.log, CHOOSE slot \in ends : IsChosen(slot) /\ \A other \in ends : other > slot => ~IsChosen(other))

\* The replica that took the step, before and after it.
Before == replica[last'.broker]
After == replica'[last'.broker]
\* After these steps, the disk has forgotten its past.
Forgets == last'.name \in {"Recreate", "Wipe", "LoseWrites"}

-----------------------------------------------------------------------------
\* The purpose of it all: no two replicas ever apply different entries in a slot.
Agreement == \A r \in Brokers : IsPrefix(replica[r].machine, applied)

\* I1: the promise never decreases, and the positions in the log are in order.
I1 ==
  \A r \in Brokers : LET s == replica[r] IN
    /\ s.acceptedBallot <= s.promised
    /\ s.logStart - 1 <= s.commit /\ s.commit <= s.known /\ s.known <= Len(s.log)
I1Step ==
  [][ /\ Forgets \/ After.disk.promised >= Before.disk.promised
      /\ Forgets \/ After.promised >= Before.promised \/ last'.name = "Restart" ]_vars

\* I2: one ballot proposes at most one value per slot. So it has one leader, whose log only grows.
I2 ==
  [][ /\ last'.name = "Lead" => After.promised \notin DOMAIN ballots
      /\ \A b \in DOMAIN ballots : IsPrefix(ballots[b].log, ballots'[b].log) ]_vars

\* I3: a log is a prefix of the log of its accepted ballot, and includes all that this leader adopted. Any other log
\* was learned, and is chosen as a whole.
I3 ==
  \A r \in Brokers : LET s == replica[r] IN
    IF s.acceptedBallot \in DOMAIN ballots /\ IsPrefix(s.log, ballots[s.acceptedBallot].log)
    THEN Len(s.log) >= ballots[s.acceptedBallot].adopted
    ELSE IsPrefix(s.log, applied)

\* I4: every later leader has adopted a chosen entry, at the same slot.
I4 ==
  \A b \in DOMAIN ballots : \A later \in DOMAIN ballots :
    later > b => IsPrefix(ChosenAt(b), Take(ballots[later].log, ballots[later].adopted))

\* I5: a replica drops an accepted entry only for a higher ballot's log, or for a different chosen entry.
\* Trimmed entries remain part of `log`.
I5 ==
  [][ \/ Forgets \/ last'.name = "Restart"
      \/ IsPrefix(Before.log, After.log)
      \/ After.acceptedBallot > Before.acceptedBallot
      \/ IsPrefix(After.log, applied) /\ ~IsPrefix(After.log, Before.log) ]_vars

\* I6: the commit index advances only over entries that the accepted ballot has chosen, or that were applied before.
I6 ==
  [][ \/ IsPrefix(Committed(After), applied)
      \/ /\ Before.acceptedBallot \in DOMAIN ballots
         /\ IsPrefix(Committed(After), ChosenAt(Before.acceptedBallot)) ]_vars

\* I7: only chosen entries are applied, each once and in order.
I7 ==
  /\ \A r \in Brokers : Len(replica[r].machine) = replica[r].commit /\ IsPrefix(replica[r].machine, replica[r].log)
  /\ applied = <<>> \/ \E b \in DOMAIN ballots : IsPrefix(applied, ChosenAt(b))

\* I8: origins never decrease along a log.
I8 ==
  \A r \in Brokers : LET log == replica[r].log IN
    \A slot \in 2..Len(log) : log[slot - 1].origin <= log[slot].origin

-----------------------------------------------------------------------------
(* Rules that docs/explanation/protocol.md states without a label *)

\* A crash cannot take back what a message reports (docs/explanation/protocol.md#messages).
IsDurable(s, m) ==
  CASE m.kind \in {"Prepare", "Promise"} -> s.disk.promised >= m.ballot
    [] m.kind = "Accepted"    -> s.disk.acceptedBallot >= m.ballot /\ \A slot \in s.damaged : slot > m.lastSlot
    [] m.kind = "SyncRequest" -> \/ m.commit < s.configuration.fromSlot
                                 \/ Max(1, s.disk.configuration.number) >= s.configuration.number
    [] OTHER                  -> TRUE
DurableBeforeSending == [][\A m \in last'.sent : IsDurable(After, m)]_vars

\* A follower accepts only entries that its leader sent. The leader asserts this (proposer.ts).
VotesWithinLog == \A b \in DOMAIN ballots : \A r \in Brokers : ballots[b].votes[r] <= Len(ballots[b].log)

\* A replica is in the configuration of the last stop-sign that it has committed, and knows that this stop-sign is
\* chosen. Otherwise it could not campaign (docs/explanation/protocol-leaders.md#reconfiguration).
KnowsStopSign ==
  \A r \in Brokers : LET s == replica[r] IN
    /\ s.known >= s.configuration.fromSlot
    /\ s.configuration \in {NoConfiguration, ConfigurationAfter(Take(s.log, s.configuration.fromSlot))}
    /\ \A slot \in (s.configuration.fromSlot + 1)..s.commit : ~IsStopSign(s.machine[slot])

\* A read includes everything that was applied before it began (docs/explanation/protocol-leaders.md#reads).
LinearizableReads == \A read \in reads : MayServe(read) => read.slot >= read.appliedBefore

NoAssertionFails == \A r \in Brokers : replica[r].role # "halted"
=============================================================================
