package synod

import "strings"

// renewalID begins the id of an auth frame. The sid of the session that needs the new token follows, if there is one. If the
// frame fails, the socket continues until its old token expires.
const renewalID = "renewal"

type authFrame struct {
	Type  string `json:"type"`
	ID    string `json:"id"`
	Token string `json:"token"`
}

// keepAccess handles the frames about the socket's token, and returns false for all others.
func (s *socket) keepAccess(frame *serverFrame) bool {
	access := s.brokers.access
	sid, isReply := strings.CutPrefix(frame.ID, renewalID)
	switch {
	case frame.Type == "expiring" && access.ask != nil:
		go s.renew(s.newestToken(), "")
	case !isReply:
		return false
	case frame.Type == "authenticated":
		access.accepted.Store(s.newestToken())
	case access.isInsufficientToken(endOf(frame)):
		// The token is of another API key or subject, so it needs another socket. The other sessions can stay on this one.
		s.retire()
		s.failRenewal(sid, &NoResponse{Detail: endOf(frame).Error()})
	default:
		s.failRenewal(sid, endOf(frame))
	}
	return true
}

func (s *socket) newestToken() int64 {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.tokenNumber
}

// renew sends a token with a higher number than stale. The broker checks it before it reads any later frame.
func (s *socket) renew(stale int64, sid string) {
	token, err := s.brokers.access.newerThan(s.life, stale)
	if err != nil {
		s.failRenewal(sid, err)
		return
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.tokenNumber = max(s.tokenNumber, token.number)
	s.queue(authFrame{"auth", renewalID + sid, token.text})
}

func (s *socket) failRenewal(sid string, err error) {
	if s.life.Err() != nil {
		return
	}
	if sid == "" {
		s.brokers.reachability.log().Warn("The token of a session was not renewed.", "reason", err)
		return
	}
	s.brokers.reachability.lacksToken(err)
	for _, each := range s.addressees(sid) {
		each.finish(err, false)
	}
}
