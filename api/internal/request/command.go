package request

import "github.com/licet/licet/fsm/fsmpb"

// PutPoolCommands returns the pools that a command defines.
func PutPoolCommands(body *fsmpb.Body) []*fsmpb.PutPool {
	if put := body.GetPutPool(); put != nil {
		return []*fsmpb.PutPool{put}
	}
	return body.GetPutPools().GetPools()
}
