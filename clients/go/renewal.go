package synod

// renewalID marks an auth frame. If it fails, the session continues until the old token expires.
const renewalID = "renewal"

type authFrame struct {
	Type  string `json:"type"`
	ID    string `json:"id"`
	Token string `json:"token"`
}

// keepAccess handles the frames about the session's token. It gets and returns the error that ends the session, if any.
func (s *session) keepAccess(frame *serverFrame, end error) error {
	switch {
	case frame.Type == "expiring" && s.brokers.access.ask != nil:
		go s.renew()
	case frame.Type == "error" && frame.ID == renewalID:
		s.warnOfRenewal(end)
		return nil
	case s.brokers.access.canRenewAfter(end):
		// The next handshake gets a new token, and ends the subscription if that does not help.
		return &NoResponse{Detail: "The token has expired.", WasSent: true}
	}
	return end
}

func (s *session) renew() {
	token, err := s.brokers.access.credential(s.life, s.credential.Load())
	if err != nil {
		s.warnOfRenewal(err)
		return
	}
	s.credential.Store(token)
	// The reader reports a broken connection.
	_ = s.send(authFrame{"auth", renewalID, *token})
}

func (s *session) warnOfRenewal(err error) {
	if s.life.Err() == nil {
		s.brokers.reachability.log().Warn("The token of a session was not renewed.", "reason", err)
	}
}
